// io/real/observer.h: lines for the operator (log_line.h), counters for the metrics.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "io/clock.h"
#include "io/observer.h"
#include "io/real/log_line.h"
#include "io/real/log_sampler.h"
#include "io/real/log_writer.h"

namespace io::real::inline lockstep_internal {

struct ObserverOptions {
  Level level = Level::info;        // lines below it are not written
  std::string caller = "lockstep";  // who speaks, where a line does not say so itself
  int descriptor = 2;               // stderr
  LogFormat format = LogFormat::json;
  // Takes the place of the descriptor, which is written to at once and holds the member up while it takes nothing.
  // RealWorld creates one for the descriptor if none is given.
  std::shared_ptr<LogWriter> writer = nullptr;
};

// What the member did since it started.
struct EventCounters {
  std::uint64_t log_write_count = 0;
  std::uint64_t log_write_bytes = 0;
  std::uint64_t log_sync_count = 0;
  std::uint64_t applied_count = 0;
  std::uint64_t leader_change_count = 0;  // seen by this member
  std::uint64_t snapshot_count = 0;       // begun to be sent
  std::uint64_t installed_count = 0;      // snapshots that became the state here
  base::LogIndex appended;  // the newest entry of the log
  base::LogIndex synced;
  base::LogIndex committed;
  base::LogIndex applied;
  base::StoreMark store_durable;
};

class RealObserver final : public io::Observer {
 public:
  RealObserver(const io::Clock& clock, ObserverOptions options);

  void on_event(const Event& event) override;
  using Observer::log;
  void log(Level level, std::string_view message, std::span<const LogField> fields) override;

  const EventCounters& counters() const { return counters_; }
  Level level() const { return least_level_; }
  void set_level(Level level) { least_level_ = level; }

 private:
  void count(const Event& event);
  void describe(const Event& event);  // as a debug line
  void write(Level level, std::string_view message, std::span<const LogField> fields);

  const io::Clock& clock_;
  ObserverOptions options_;
  EventCounters counters_;
  LogSampler sampler_;  // of what the writer gets
  std::string line_;    // reused
};

}  // namespace io::real
