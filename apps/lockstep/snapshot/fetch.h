// apps/lockstep/snapshot/fetch.h: a snapshot on its way from a member into a file.
//
//   connecting -> receiving -> over
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "apps/lockstep/client/client_flags.h"
#include "apps/lockstep/client/session.h"
#include "apps/lockstep/snapshot/part_file.h"
#include "apps/runs/progress_line.h"
#include "core/etcd/backup/sha256.h"

namespace lockstep {

// What was received, judged as it comes: the last 32 bytes are to be the checksum of all others.
class SnapshotChecksum {
 public:
  void add(std::string_view bytes);
  // `damaged`: there is none, or another one.
  base::Status check() const;

 private:
  etcd::Sha256 sum_;  // of all bytes but last_
  std::string last_;  // kChecksumBytes at most
  std::uint64_t bytes_ = 0;
};

class SnapshotFetch final : private SessionListener, private rpc::ClientCall, private io::Timer {
 public:
  // All references outlive it. Requires: `client` has one endpoint.
  SnapshotFetch(BenchWorld& world, const ClientOptions& client, PartFile& file);

  // Until everything is in the file, and checked.
  base::Status perform();
  // Of the server's storage format; empty: it has said none.
  const std::string& version() const { return version_; }

 private:
  void on_all_connected() override { ask(); }
  void on_new_token() override { ask(); }
  void on_stall() override;
  void on_message(std::string_view message) override;
  void on_status(const rpc::Status& status) override;
  void on_timer() override;
  void ask();
  void set_timeout(std::optional<base::Duration> timeout);

  io::Clock& clock_;
  const ClientOptions& client_;
  const io::Address address_;
  PartFile& file_;
  SnapshotChecksum checksum_;
  std::string version_;
  std::uint64_t received_bytes_ = 0;
  runs::ProgressLine progress_{"saving", "MB", true};
  bool has_received_ = false;
  unsigned tries_ = 0;
  BenchSession session_;  // goes first: it has the call
  rpc::Channel& channel_;
};

}  // namespace lockstep
