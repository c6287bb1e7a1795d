// apps/lockstep/snapshot/fetch.h: downloads a snapshot from a member into a file.
//
//   connecting -> (catching up, unless the backup may be stale) -> receiving -> over
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "apps/lib/client/part_file.h"
#include "apps/lib/runs/progress_line.h"
#include "apps/lockstep/client/client_flags.h"
#include "apps/lockstep/client/session.h"
#include "core/node/backup/sha256.h"

namespace lockstep {

// Verifies a snapshot as it arrives: its last 32 bytes must be the SHA-256 of the bytes before them.
class SnapshotChecksum {
 public:
  void add(std::string_view bytes);
  // Fails with `damaged` if the checksum is missing or wrong.
  base::Status check() const;

 private:
  node::Sha256 sum_;  // the hash of all bytes but last_
  std::string last_;  // kChecksumBytes at most
  std::uint64_t bytes_ = 0;
};

// The backups that the operator accepts, although they may lack acknowledged writes.
struct AllowedBackups {
  bool stale = false;
  bool corrupt = false;
};

class SnapshotFetch final : private SessionListener, private rpc::ClientCall {
 public:
  // All arguments must outlive this object. Requires: `client` has one endpoint.
  SnapshotFetch(BenchWorld& world, const ClientOptions& client, PartFile& file, AllowedBackups allowed = {});

  // Blocks until the whole snapshot is written and verified.
  base::Status perform();
  // The version of the server's storage format, or an empty string if the server reported none.
  const std::string& version() const { return version_; }

 private:
  void on_all_connected() override { begin_attempt(); }
  void on_new_token() override { begin_attempt(); }
  void on_stall() override;
  void on_message(std::string_view message) override;
  void on_status(const rpc::Status& status) override;
  void on_timer();
  void begin_attempt();
  void on_caught_up(const rpc::Status& status);
  void request_snapshot();
  void set_timeout(std::optional<base::Duration> timeout);

  io::Clock& clock_;
  const ClientOptions& client_;
  const io::Address address_;
  PartFile& file_;
  const AllowedBackups allowed_;
  SnapshotChecksum checksum_;
  std::string version_;
  std::uint64_t received_bytes_ = 0;
  runs::ProgressLine progress_{"saving", "MB", true};
  bool is_catching_up_ = false;
  bool has_received_ = false;
  unsigned tries_ = 0;
  BenchSession session_;  // destroyed before the members above, because it owns the call
  rpc::Channel& channel_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace lockstep
