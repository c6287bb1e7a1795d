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
  const auto has_deleted = std::make_shared<bool>();
  auto attempt = [has_deleted, own_work = std::move(work)](io::Disk& raw_disk) {
    io::RetryingDisk disk(raw_disk);
    base::Status status = own_work(disk);
    // This task is retried before any later one runs, so it cannot leave that to on_timer().
    if (!status && status.error().code == base::Code::no_space) *has_deleted = delete_quarantine(disk);
    return status;
  };
  const auto on_error = [this, has_deleted](const base::Error& error) {
    log_deletion(*has_deleted);
    if (error.code == base::Code::no_space) return true;
    stop();
    host.on_repair_failed(error);
    return false;
  };
  jobs_.submit({std::move(attempt), std::move(done), on_error});
}

void RepairContext::log_deletion(bool& has_deleted) const {
  if (std::exchange(has_deleted, false)) world.observer.log(io::Level::warn, "deleted the quarantine, because the disk is nearly full");
}

void RepairContext::watch_quarantine() {
  if (jobs_.is_stopped() || std::exchange(is_watching_, true)) return;
  world.clock.arm(timer_, world.clock.now() + kQuarantineCheckInterval);
}

void RepairContext::on_timer() {
  struct Quarantine {
    bool is_deleted = false;
    bool is_kept = false;
  };
  const auto quarantine = std::make_shared<Quarantine>();
  const auto work = [quarantine](io::Disk& disk) {
    const bool is_short_of_space = disk.free_bytes().value_or(UINT64_MAX) < kQuarantineFreeBytesMin;
    if (is_short_of_space) quarantine->is_deleted = delete_quarantine(disk);
    quarantine->is_kept = disk.exists(kQuarantineDirectory).value_or(true);
    return base::Status();
  };
  submit(work, [this, quarantine] {
    log_deletion(quarantine->is_deleted);
    is_watching_ = false;
    if (quarantine->is_kept) watch_quarantine();
  });
}

void RepairContext::stop() {
  jobs_.stop();
  timer_.disarm();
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
