#include "sim/etcd/disaster/lineage_scenario.h"

#include <chrono>
#include <string>
#include <utility>

#include "core/etcd/restore/restore.h"
#include "core/etcd/restore/test_backup.h"
#include "core/etcd/server/server.h"
#include "sim/node/lineage/lineage_scenario.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

class EtcdLineages final : public LineageApplication {
 public:
  std::unique_ptr<node::Application> make(const io::World& world, const node::Config& config, const node::Tuning& tuning) const override {
    ::etcd::ServerConfig own;
    static_cast<node::Config&>(own) = config;
    static_cast<node::Tuning&>(own.tuning) = tuning;
    own.corrupt_check_time = std::chrono::seconds(1);  // the leader also compares the hashes of the keys
    return ::etcd::make_application(world, std::move(own));
  }

  base::Status restore(const io::World& world, std::uint32_t backup, const node::RestoreTarget& target,
                       node::RestoreTimeouts& timeouts) const override {
    ::etcd::testing::TestBackup made;
    made.put("backup", std::to_string(backup));
    const std::string bytes = made.file.bytes();
    bbolt::MemorySource source(bytes);
    const base::Result<::etcd::BackupFile> file = ::etcd::BackupFile::open(source);
    if (!file) return base::fail(file.error());
    const auto restored = ::etcd::restore_member(world.disk, world.random, *file, {target.ids, 0, target.store, target.log}, timeouts);
    return restored ? base::Status() : base::fail(restored.error());
  }
};

}  // namespace

std::unique_ptr<Scenario> make_lineage() { return make_lineage_scenario(std::make_unique<EtcdLineages>()); }

}  // namespace sim::etcd
