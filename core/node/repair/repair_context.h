// core/node/repair/repair_context.h: what the procedures of self-repair share: the member's records, and a queue for their disk work.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/node/config.h"
#include "core/node/repairs.h"
#include "core/replica/record_jobs.h"
#include "io/world.h"

namespace node::inline lockstep_internal {

// The server. Each call takes effect on a later turn.
class RepairHost {
 public:
  virtual void on_repair_step(RepairStep step) = 0;
  // The store of a running member is fenced, so the member stops serving.
  virtual void on_fenced() = 0;
  virtual void restart() = 0;
  // The member stops, as it would without self-repair.
  virtual void on_repair_failed(const base::Error& error) = 0;
  virtual void on_removed_elsewhere() = 0;

 protected:
  ~RepairHost() = default;
};

class RepairContext final {
 public:
  using Work = std::function<base::Status(io::Disk& disk)>;

  // All references outlive it.
  RepairContext(const io::World& its_world, const Config& its_config, const Tuning& its_tuning, RepairHost& its_host)
      : world(its_world), config(its_config), tuning(its_tuning), host(its_host) {}
  RepairContext(const RepairContext&) = delete;
  RepairContext& operator=(const RepairContext&) = delete;
  ~RepairContext() { stop(); }

  // Runs `work` in a job, after earlier work, and then `done` on the loop. It is retried while the disk is full. Other errors stop the member.
  void submit(Work work, std::function<void()> done);
  // From now on, deletes the quarantine as soon as the disk is nearly full. Call it whenever there may be a quarantine.
  void watch_quarantine();
  // Starts no further job, and calls no further `done`.
  void stop();
  // Returns false if no job is running. Otherwise `done` completes when it has finished. Requires: stop() was called.
  bool wait(io::Completion& done) { return jobs_.wait(done); }
  void report_to(replica::DiskWatch& watch) { jobs_.report_to(watch); }

  // Adds a record in memory, unless the same repair has one already. The caller makes it durable.
  RepairRecord begin(RepairCause cause, base::MemberId member, std::uint64_t subject, const std::string& reason);
  bool is_limit_reached() const;
  // Stops the member with `error`, and says why it is not repaired.
  void refuse(const base::Error& error, std::string_view why);
  // Returns `error` with that explanation.
  base::Error refusal(base::Error error, std::string_view why) const;
  static constexpr std::string_view kLimitText = "this disk has needed too many repairs within 24 hours, so replace it";

  const io::World& world;
  const Config& config;
  const Tuning& tuning;
  RepairHost& host;
  std::vector<RepairRecord> records;

 private:
  void on_timer();  // checks the quarantine
  void log_deletion(bool& has_deleted) const;

  bool is_watching_ = false;  // the timer is armed, or its task is queued
  replica::RecordJobs jobs_{world, {"repair", "self-repair waits for disk space"}};
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace node
