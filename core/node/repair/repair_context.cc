#include "core/node/repair/repair_context.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/assert.h"
#include "core/node/repair/files.h"
#include "io/retrying_disk.h"

namespace node::inline lockstep_internal {

namespace {

// A snapshot that does not fit fills the disk only until it fails. It cannot use up kQuarantineFreeBytesMin between two checks.
constexpr base::Duration kQuarantineCheckInterval = std::chrono::milliseconds(100);

}  // namespace

void RepairContext::submit(Work work, std::function<void()> done) {
  if (is_stopped_) return;
  tasks_.push_back({std::move(work), std::move(done)});
  if (tasks_.size() == 1) on_timer();
}

void RepairContext::watch_quarantine() {
  if (is_stopped_ || std::exchange(is_watching_, true)) return;
  world.clock.arm(quarantine_timer_, world.clock.now() + kQuarantineCheckInterval);
}

void RepairContext::check_quarantine() {
  const auto is_kept = std::make_shared<bool>();
  const auto work = [this, is_kept](io::Disk& disk) {
    const bool is_short_of_space = disk.free_bytes().value_or(UINT64_MAX) < kQuarantineFreeBytesMin;
    if (is_short_of_space) has_deleted_quarantine_ = delete_quarantine(disk);
    *is_kept = disk.exists(kQuarantineDirectory).value_or(true);
    return base::Status();
  };
  submit(work, [this, is_kept] {
    is_watching_ = false;
    if (*is_kept) watch_quarantine();
  });
}

void RepairContext::on_timer() {
  ASSERT(running_ == nullptr);
  if (queue_ == nullptr) queue_ = world.workers.open_queue("repair");
  running_ = &tasks_.front();
  queue_->submit(*this);
}

void RepairContext::run() {
  io::RetryingDisk disk(world.disk);
  status_ = running_->work(disk);
  // This task is retried before any later one runs, so it cannot leave that to check_quarantine().
  if (!status_ && status_.error().code == base::Code::no_space) has_deleted_quarantine_ = delete_quarantine(disk);
}

void RepairContext::finished() {
  running_ = nullptr;
  if (waiting_ != nullptr) return std::exchange(waiting_, nullptr)->complete({});
  if (is_stopped_) return;
  if (std::exchange(has_deleted_quarantine_, false))
    world.observer.log(io::Level::warn, "deleted the quarantine, because the disk is nearly full");
  if (!status_ && status_.error().code == base::Code::no_space) {
    world.observer.log(io::Level::warn, "self-repair waits for disk space", {{"error", std::string_view(status_.error().detail)}});
    return world.clock.arm(*this, world.clock.now() + std::chrono::seconds(1));
  }
  if (!status_) return host.on_repair_failed(status_.error());
  const std::function<void()> done = std::move(tasks_.front().done);
  tasks_.pop_front();
  if (!tasks_.empty()) on_timer();
  done();
}

void RepairContext::stop() {
  is_stopped_ = true;
  world.clock.disarm(*this);
  world.clock.disarm(quarantine_timer_);
}

bool RepairContext::wait(io::Completion& done) {
  if (running_ != nullptr) waiting_ = &done;
  return running_ != nullptr;
}

RepairRecord RepairContext::begin(RepairCause cause, base::MemberId member, std::uint64_t subject, const std::string& reason) {
  for (const RepairRecord& record : records) {
    if (record.cause == cause && record.member == member && record.subject == subject) return record;
  }
  const bool has_new_id = cause == RepairCause::wal || cause == RepairCause::empty;
  records.push_back(
      {records.empty() ? 1 : records.back().number + 1, unix_seconds(world.clock.wall_now()), cause, member, subject, has_new_id, reason});
  return records.back();
}

bool RepairContext::is_limit_reached() const {
  const auto count =
      std::count_if(records.begin(), records.end(), [this](const RepairRecord& one) { return is_recent(one, world.clock.wall_now()); });
  return static_cast<std::uint64_t>(count) >= tuning.repairs_per_day;
}

base::Error RepairContext::refusal(base::Error error, std::string_view why) const {
  world.observer.log(io::Level::error, "self-repair refused", {{"reason", why}});
  if (!error.detail.ends_with('.')) error.detail += '.';
  error.detail.append(" Self-repair was refused: ").append(why);
  return error;
}

void RepairContext::refuse(const base::Error& error, std::string_view why) { host.on_repair_failed(refusal(error, why)); }

}  // namespace node
