// sim/node/backup/saver.h: a client that saves backups, one at a time.
//
//   waiting for the next line -> receiving <-> pausing -> waiting …
//
// During the faults it abandons a backup at the first failure. In the recovery phase it retries on other members until it has the file.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/rpc/client.h"
#include "sim/node/backup/backup_plan.h"
#include "sim/node/client/client_kind.h"
#include "sim/node/client/server_choice.h"

namespace sim::inline lockstep_internal {

// The application's oracle for its backups.
class BackupChecker {
 public:
  static constexpr std::string_view kName = "backups";

  virtual void on_committed(const base::Entry& /*entry*/) {}
  // A measure of the oldest state that a backup requested now may have. The client passes it to on_saved().
  virtual std::int64_t floor(bool allows_stale) const = 0;
  // Whether the members run lockstepd. They then check a backup only if the client requests that, and serve during the CORRUPT alarm.
  virtual bool is_of_etcd() const = 0;
  // Checks the bytes of a Snapshot call that ended with OK.
  virtual void on_saved(std::string bytes, std::int64_t floor, Subject subject) = 0;
  // Restores the last backup (restored_cluster.h).
  virtual void at_end() = 0;
  virtual std::uint64_t count() const = 0;

 protected:
  ~BackupChecker() = default;
};

class Saver final : private rpc::ClientCall {
 public:
  // Sets `is_finished` once the last backup is saved.
  Saver(const io::World& world, const ClientSetting& setting, base::Duration faults_until, std::vector<SaveLine> lines,
        BackupChecker& oracle, bool& is_finished);
  void start() { on_timer(); }

 private:
  void on_timer();
  void on_end_of_turn();
  void on_message(std::string_view message) override;
  void on_status(const rpc::Status& status) override;
  rpc::CallOptions call_options() const;
  void request_snapshot();
  void end(bool has_file);
  void wake_at(base::Instant at) { world_.clock.arm(timer_, at); }
  bool is_recovery_phase() const { return world_.clock.now() >= base::Instant(faults_until_); }

  const io::World& world_;
  const std::uint32_t client_;
  const Library library_;
  const base::Duration faults_until_;
  OperationListener* const listener_;
  ServerChoice servers_;
  std::deque<SaveLine> lines_;  // the first is in progress
  BackupChecker& oracle_;
  bool& is_finished_;
  std::unique_ptr<rpc::Channel> channel_;  // null: waiting
  bool is_resting_ = false;
  bool allows_corrupt_ = false;  // lockstepd has refused the last attempt because of the CORRUPT alarm
  std::string bytes_;
  std::int64_t floor_ = 0;
  std::optional<bool> ended_;  // set in the turn in which the call ends: whether it produced a file
  io::Timer timer_{[this] { on_timer(); }};
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace sim
