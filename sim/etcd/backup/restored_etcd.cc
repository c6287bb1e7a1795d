#include "sim/etcd/backup/restored_etcd.h"

#include <memory>
#include <utility>

#include "core/etcd/restore/restore.h"
#include "core/etcd/server/server.h"
#include "sim/node/backup/restored_cluster.h"
#include "sim/node/backup/second_restore.h"
#include "storage/bbolt/page.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

class RestoredKeys final : public RestoredRows {
 public:
  RestoredKeys(const KvOracle& answers, base::LogIndex applied) : answers_(answers), applied_(applied) {}
  void on_row(const sqlite::RowView& row) override { rows_.on_row(row); }
  // The member removes the backup's compacted rows in the background, so some may remain.
  std::string difference(base::LogIndex /*applied*/) const override {
    return answers_.fault_in(rows_, applied_, StoredRows::Removal::under_way);
  }

 private:
  const KvOracle& answers_;
  const base::LogIndex applied_;
  StoredRows rows_;
};

class EtcdRestoration final : public Restoration {
 public:
  EtcdRestoration(const std::string& bytes, const KvOracle& answers, base::LogIndex applied)
      : bytes_(bytes), answers_(answers), applied_(applied) {}

  base::Status restore(const io::World& world, const node::RestoreTarget& target, node::RestoreTimeouts& timeouts) const override {
    bbolt::MemorySource source(bytes_);
    const base::Result<::etcd::BackupFile> file = ::etcd::BackupFile::open(source);
    if (!file) return base::fail(file.error());
    const auto restored = ::etcd::restore_member(world.disk, world.random, *file, {target.ids, 0, target.store, target.log}, timeouts);
    if (!restored) return base::fail(restored.error());
    return {};
  }
  std::unique_ptr<node::Application> make_application(const io::World& world, const node::Config& config,
                                                      const node::Tuning& tuning) const override {
    ::etcd::ServerConfig own;
    static_cast<node::Config&>(own) = config;
    own.tuning.log_segment_bytes = tuning.log_segment_bytes;
    return ::etcd::make_application(world, std::move(own));
  }
  std::unique_ptr<RestoredRows> make_rows() const override { return std::make_unique<RestoredKeys>(answers_, applied_); }

 private:
  const std::string& bytes_;
  const KvOracle& answers_;
  const base::LogIndex applied_;
};

}  // namespace

std::string difference_when_restored(std::string bytes, const KvOracle& answers, base::LogIndex applied, std::uint64_t seed) {
  // The file has two meta pages, so a restore must survive damage to one.
  if (const std::uint64_t damaged = seed / kRestoredMax % (bbolt::kMetaCount + 1); damaged < bbolt::kMetaCount) {
    bytes[damaged * bbolt::kPageBytes + bbolt::kHeaderBytes] ^= 1;
  }
  return sim::difference_when_restored(EtcdRestoration(bytes, answers, applied), seed);
}

std::string fault_in_second_restore(const std::string& bytes, const KvOracle& answers, base::LogIndex applied, Findings& findings) {
  const EtcdRestoration backup(bytes, answers, applied);
  RestoredCluster cluster(backup, applied.value());
  std::string wrong = cluster.restore();
  if (wrong.empty()) wrong = cluster.wait_until_ready();
  return wrong.empty() ? restore_again(cluster, backup, findings) : wrong;
}

}  // namespace sim::etcd
