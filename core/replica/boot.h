// core/replica/boot.h: a replica's start: the durable log first, then the store against the log's mark.
//   reading_log (a job) -> opening_store -> done
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "core/base/result.h"
#include "core/replica/repair.h"
#include "core/replica/state_machine.h"
#include "io/callback.h"
#include "io/world.h"
#include "storage/wal/wal.h"

namespace replica::inline lockstep_internal {

// What a booted replica continues from: the log's words, and the files to append to.
using Booted = wal::Recovered;

class Boot final : private io::Job, private io::Completion {
 public:
  using OnBooted = io::CallbackOf<void(base::Result<Booted> booted)>;  // called once
  Boot(const io::World& world, StateMachine& machine, OnBooted on_booted);

  // `initial` creates the log when there is none. `stores` hears from the state machine from now on. `repair` may be null.
  void start(const wal::Options& options, wal::State initial, StateMachineListener& stores, RepairListener* repair);

  // What the log says, if the start failed behind it; null otherwise.
  const wal::State* log_of_failure() const { return failed_behind_log_ ? &(*recovered_)->state : nullptr; }
  // The start failed because the store is damaged. The log is sound, and take_log() hands it over, once.
  bool is_store_damaged() const { return is_store_damaged_; }
  Booted take_log();

 private:
  enum class Stage : std::uint8_t { idle, reading_log, opening_store, done };

  void run() override;
  void finished() override;
  void complete(base::Status status) override;
  void finish(base::Result<Booted> booted);

  const io::World& world_;
  StateMachine& machine_;
  const OnBooted on_booted_;
  StateMachineListener* stores_ = nullptr;
  RepairListener* repair_ = nullptr;
  bool is_store_damaged_ = false;
  Stage stage_ = Stage::idle;
  wal::Options options_;
  wal::State initial_;
  std::optional<base::Result<wal::Recovered>> recovered_;  // the job's until it finished
  bool failed_behind_log_ = false;
  std::unique_ptr<io::WorkQueue> queue_;
};

}  // namespace replica
