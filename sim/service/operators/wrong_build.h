// sim/service/operators/wrong_build.h: a build that an operator deploys in error, for one process. The operator then starts the right one again.
//
// This is also an oracle: such a process never serves. The other oracles notice if it has changed the store or raised the version.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/service/batch_limits.h"
#include "core/service/crash/applied_note.h"
#include "io/world.h"
#include "sim/service/oracles/oracle.h"

namespace sim::service::inline lockstep_internal {

class WrongBuild final : private io::Observer, private io::Clock {
 public:
  static constexpr std::string_view kName = "builds";
  static constexpr std::string_view kPromise = "a member refuses a build that does not fit its data, before it changes anything";

  enum class Kind : std::uint8_t {
    type,          // a table has another key
    method,        // a write method is missing
    skipped_step,  // its oldest version is one that the cluster has not reached
    cleaned,       // its oldest version is the cluster's, so it is wrong only for a member that lags and finds no snapshot
    write,         // its writes do more than those that the previous process has applied, below feature level 23
    index,         // an index or a copy has another function
    late_hook,     // it has a hook for a version that the cluster has passed without it
  };
  static constexpr std::uint64_t kKindCount = 7;

  // Returns null if the member could not detect this kind of wrong build now. `noted` is its note. Both references outlive the result.
  static std::unique_ptr<WrongBuild> make(Kind kind, const std::optional<::service::AppliedState>& noted, ServiceOracle& oracle,
                                          Findings& findings);
  WrongBuild(Kind kind, const ::service::AppliedState& noted, ServiceOracle& oracle, Findings& findings)
      : kind_(kind), noted_(noted), oracle_(oracle), findings_(findings) {}

  // A wrong index function then differs for one row: of the member's store, or of the first snapshot that arrives before it serves.
  void limit_to_one_row() { has_one_wrong_row_ = true; }
  // The comparison then takes seconds, as for a large store, so the member may be elected meanwhile. Requires: limit_to_one_row().
  void slow_down(::service::Limits& limits);

  const io::World& wrap(const io::World& machine);
  // Makes the right build wrong.
  void change(Definition& definition, const io::World& world);
  // Sees the key of each change. Returns false if the process's state is wrong by now, and must never be stored.
  bool on_change(std::string_view key);

  void on_ready();
  // Returns false if the error is no refusal of this build.
  bool on_refused(const base::Error& error);

 private:
  void on_event(const io::Event& event) override;
  void reached(base::Mark mark) override { machine_->observer.reached(mark); }
  void log(io::Level level, std::string_view message, std::span<const io::LogField> fields) override {
    machine_->observer.log(level, message, fields);
  }
  base::Instant now() const override { return machine_->clock.now(); }
  base::WallTime wall_now() const override { return machine_->clock.wall_now(); }
  void arm(io::Timer& timer, base::Instant at) override;
  void disarm(io::Timer& /*timer*/) override {}  // the machine's clock has all timers
  void on_snapshot(base::LogIndex last);
  void choose_wrong_row(base::LogIndex stored);
  bool must_find_wrong_row() const;
  void on_write(const Definition& definition, const lockstep::Write& at, io::ReplayHook& hook);

  const Kind kind_;
  const ::service::AppliedState noted_;
  ServiceOracle& oracle_;
  Findings& findings_;
  const std::optional<::service::StoredSchema> schema_ = oracle_.replay().schema();  // at the start
  const io::World* machine_ = nullptr;
  std::optional<io::World> world_;

  struct WrongRow {
    std::string table;
    std::string index_state;  // the table that says whether the index is complete
    std::string key;
    std::string value;
    base::LogIndex stored;  // the member's state is never older
    bool is_omitted;        // the function gives it no key, so only a stale entry shows the difference
  };
  bool has_one_wrong_row_ = false;
  const Definition* own_definition_ = nullptr;
  std::optional<WrongRow> wrong_row_;
  std::uint64_t snapshot_count_ = 0;
  bool is_ready_ = false;
  bool is_slow_ = false;
  std::uint64_t slow_step_count_ = 0;
  std::optional<base::Instant> compared_at_;  // the turn of the last step of a slow comparison, until that waits for its next slice

  std::uint64_t last_wrong_write_ = 0;  // lockstep::Write::index
  bool is_replaying_wrongly_ = false;
  bool must_refuse_ = false;
  bool has_evaluated_ = false;  // as a leader, for an outcome, since its last snapshot
};

}  // namespace sim::service
