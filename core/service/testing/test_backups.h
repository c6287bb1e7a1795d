// core/service/testing/test_backups.h: saves the backup of a simulated member, and restores one.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/source.h"
#include "core/node/restore/restore.h"
#include "core/node/server/options.h"
#include "core/service/backup/backup_file.h"
#include "core/service/crash/crashes.pb.h"
#include "core/service/testing/test_cluster.h"

namespace service::testing {

struct RestoreProgress final : node::RestoreTimeouts {
  bool is_over() override { return false; }
  void on_rows(std::uint64_t /*written*/, std::uint64_t /*all*/) override { on_piece(); }
  std::function<void()> on_piece = [] {};
};

inline base::Status restore_backup(TestMember& member, const BackupFile& file, RestoreProgress progress = {}) {
  const Options& options = member.options;
  const node::RestoreTarget target{initial_ids(options.config), store_options(options.tuning), log_options(options.tuning)};
  const auto rows = [&](node::RowConsumer& consumer) { return file.visit_restored(consumer); };
  return restore_member(member.machine.world(), rows, target, progress);
}

// It begins at once, on a connection of its own.
struct Download final : rpc::ClientCall {
  Download(TestCluster& its_cluster, std::size_t member, const rpc::CallOptions& options = {},
           std::string_view path = "/etcdserverpb.Maintenance/Snapshot")
      : cluster(its_cluster), channel(cluster.client.world(), cluster.address(member), {}, nullptr) {
    channel.open_stream(path, options, *this);
    channel.send(*this, "");
    channel.half_close(*this);
  }
  void on_message(std::string_view bytes) override {
    etcdserverpb::SnapshotResponse message;
    REQUIRE(message.ParseFromString(std::string(bytes)));
    file += message.blob();
  }
  void on_status(const rpc::Status& end) override { status = end; }
  rpc::Status wait() {
    cluster.wait_until([this] { return status.has_value(); });
    return *status;
  }

  TestCluster& cluster;
  std::string file;
  std::optional<rpc::Status> status;
  rpc::Channel channel;
};

inline std::string save_backup(TestCluster& cluster, std::size_t member, const rpc::CallOptions& options = {}) {
  Download download(cluster, member, options);
  REQUIRE(download.wait().code == rpc::StatusCode::ok);
  return download.file;
}

inline void release_work(TestCluster& cluster) {
  REQUIRE(static_cast<bool>(cluster.call<lockstep::CrashesResponse>(0, "/lockstep.Crashes/Release", lockstep::ReleaseWorkRequest())));
}

// Replaces the member's disk, and leaves the member stopped.
inline void restore_member(TestMember& member, const std::string& backup) {
  member.crash();
  if (member.machine.is_up()) static_cast<void>(member.machine.crash(io::sim::CrashKind::process_kill));  // it has never run
  member.machine.wipe_disk();
  member.machine.restart();
  base::MemorySource source(backup);
  REQUIRE(restore_backup(member, *BackupFile::open(source)).has_value());
}

}  // namespace service::testing
