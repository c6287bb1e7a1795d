#include "core/service/crash/gate.h"

#include <algorithm>
#include <chrono>
#include <string>

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "core/node/level_list.h"

namespace service::inline lockstep_internal {

namespace {

constexpr base::Duration kUnconfirmedErrorLifetime = std::chrono::minutes(1);

// A lack of file descriptors passes, and the caller asks again.
base::Result<bool> later_or_failed(const base::Error& error) {
  if (error.code == base::Code::overloaded) return false;
  return base::fail(error);
}

}  // namespace

// Another program may replay this member's recording.
CrashGate::CrashGate(const io::World& world, const node::Machine& machine, std::string_view build, std::size_t reported_errors)
    : world_(world), machine_(machine), build_(world.random.replay_hook().number(base::hash64(build))), reported_errors_(reported_errors) {}

base::Result<bool> CrashGate::load() {
  if (is_loaded_) return true;
  const base::Result<std::vector<CrashRecord>> all = read_crash_records(world_.disk);
  if (!all) return later_or_failed(all.error());
  records_.clear();
  for (const CrashRecord& record : *all) {
    never_completed_from_ = std::min(never_completed_from_, record.never_completed_from);
    if (record.is_of_entry()) {
      records_.push_back(record);
      continue;
    }
    if (record.step == static_cast<std::uint64_t>(HandlerRole::lost_row)) {
      // A start may have found the damage too, and replaced that store.
      has_lost_row_ = has_lost_row_ || record.request_id == machine_.generation().value();
    } else if (record.build == build_ && std::find(uncounted_.begin(), uncounted_.end(), record) == uncounted_.end()) {
      uncounted_.push_back(record);
    }
    if (const base::Status removed = remove(record); !removed) return later_or_failed(removed.error());
  }
  if (has_lost_row_) return base::fail(base::Code::damaged, "the previous process has ended at a damaged row of this store");
  is_loaded_ = true;
  check_invariants();
  return true;
}

const CrashRecord* CrashGate::pending() const {
  const auto is_ahead = [this](const CrashRecord& record) { return record.entry > machine_.applied(); };
  const auto found = std::find_if(records_.begin(), records_.end(), is_ahead);
  return is_loaded_ && found != records_.end() ? &*found : nullptr;
}

bool CrashGate::has_pending_returned() const {
  const auto says_so = [this](const CrashRecord& record) { return record.entry == pending()->entry && record.has_returned(); };
  return pending() != nullptr && std::any_of(records_.begin(), records_.end(), says_so);
}

bool CrashGate::has_reached_pending() const { return pending() != nullptr && pending()->entry == held_; }

std::uint64_t CrashGate::retry_id() const { return pending() != nullptr && pending()->entry == retrying_ ? retry_id_ : 0; }

void CrashGate::retry() {
  ASSERT(pending() != nullptr);
  if (retry_id() != 0) return;
  retrying_ = pending()->entry;
  retry_id_ = world_.random.draw("crash retry", {retrying_.value()}) | 1U;
}

void CrashGate::set_sources(std::set<base::MemberId> members) {
  ASSERT(pending() != nullptr);
  sources_ = {pending()->entry, std::move(members)};
}

std::set<base::MemberId> CrashGate::sources() const {
  ASSERT(pending() != nullptr);
  return sources_.first == pending()->entry ? sources_.second : std::set<base::MemberId>();
}

bool CrashGate::accepts_snapshot(base::MemberId from) {
  if (!is_loaded_) return false;
  offered_by_ = from;
  is_snapshot_confirmed_ = pending() != nullptr && sources().contains(from);
  return pending() == nullptr || is_snapshot_confirmed_;
}

void CrashGate::on_counted() {
  ASSERT(!uncounted_.empty());
  uncounted_.erase(uncounted_.begin());
}

void CrashGate::forget_old_errors() {
  while (!unconfirmed_errors_.empty() && unconfirmed_errors_.begin()->second + kUnconfirmedErrorLifetime < world_.clock.now())
    unconfirmed_errors_.erase(unconfirmed_errors_.begin());
}

void CrashGate::on_error(std::uint64_t step) {
  forget_old_errors();
  if (!has_confirmed_error(step)) unconfirmed_errors_.emplace(Step(admitted_, step), world_.clock.now());
}

std::vector<CrashGate::Step> CrashGate::unconfirmed_errors() {
  forget_old_errors();
  std::vector<Step> oldest;
  for (auto one = unconfirmed_errors_.begin(); one != unconfirmed_errors_.end() && oldest.size() < reported_errors_; ++one)
    oldest.push_back(one->first);
  return oldest;
}

CrashRecord CrashGate::record_in_log(std::string_view handler, const replica::Command& command, std::uint64_t step) const {
  const base::LogIndex entry = command.id.index;
  ASSERT(entry == admitted_);
  ASSERT(records_.empty() || records_.front().entry > entry);
  return {entry, command.requester.request_id, step, std::max(never_completed_from_, entry), build_, base::hash64(handler)};
}

CrashRecord CrashGate::record_outside_log(std::string_view handler, HandlerRole role, std::uint64_t request) const {
  ASSERT(role != HandlerRole::unknown);
  // During a delivery the loop goes on applying entries.
  const base::LogIndex from =
      role == HandlerRole::delivery ? CrashRecord::kNoPromise : std::max(never_completed_from_, machine_.applied().next());
  return {{}, request, static_cast<std::uint64_t>(role), from, build_, base::hash64(handler)};
}

void CrashGate::check_invariants() const {
  ASSERT(is_loaded_);
  ASSERT(std::is_sorted(records_.begin(), records_.end()));
  for (const CrashRecord& record : records_) {
    ASSERT(record.is_of_entry());
    ASSERT(record.entry > admitted_);
    ASSERT(never_completed_from_ <= record.never_completed_from);
  }
  for (const CrashRecord& record : uncounted_) {
    ASSERT(!record.is_of_entry());
    ASSERT(record.build == build_);
  }
}

std::optional<base::LogIndex> CrashGate::amended_entry(std::string_view command) const {
  if (!is_amendment(command)) return std::nullopt;
  const std::optional<CrashCommand> decoded = decode_crash_command(command);
  return decoded ? std::optional(decoded->entry) : std::nullopt;
}

base::Result<bool> CrashGate::admit(const Request& request) {
  if (base::Result<bool> loaded = load(); !loaded || !*loaded) return loaded;
  // The cluster no longer asks a removed member whether it has applied an entry, so that member must acknowledge none.
  if (machine_.members().is_removed(request.self)) return false;
  ASSERT(request.command.id.index == machine_.applied().next());
  never_completed_from_ = std::min(never_completed_from_, request.first_new);
  skips_.clear();
  confirmed_errors_.clear();
  for (const std::string_view amendment : request.amendments) {
    const CrashCommand command = *decode_crash_command(amendment);
    ASSERT(command.entry == request.command.id.index);
    if (command.kind == CommandKind::skip) skips_.push_back(command);
    if (command.kind == CommandKind::confirm_error) confirmed_errors_.insert(command.step);
  }
  while (!records_.empty() && records_.front().entry <= request.command.id.index) {
    if (!is_released(records_.front(), request)) {
      held_ = request.command.id.index;
      return false;
    }
    if (const base::Status removed = remove(records_.front()); !removed) return later_or_failed(removed.error());
    records_.erase(records_.begin());
  }
  // A removal syncs on the loop, which is enough for one turn. The simulator also relies on this: a kill there undoes the disk calls of the
  // last turn, but not what the oracles have seen of it.
  if (removed_at_ == world_.clock.now()) return false;

  admitted_ = request.command.id.index;
  check_invariants();
  return true;
}

base::Status CrashGate::remove(const CrashRecord& record) {
  removed_at_ = world_.clock.now();
  return remove_crash_record(world_.disk, record);
}

bool CrashGate::is_released(const CrashRecord& record, const Request& request) {
  ASSERT(record.entry <= request.command.id.index);
  if (record.entry < request.command.id.index || record.request_id != request.command.requester.request_id) return true;
  if (std::any_of(skips_.begin(), skips_.end(), [&](const CrashCommand& skip) { return skip.step == record.step; })) return true;
  if (record.build != build_) retry();
  if (retry_id() == 0) return false;
  // All members have the same rules before this entry, and by those of 0.3.0 no leader decides anything.
  if (machine_.members().level() < node::Level::release_0_4) return true;
  return std::any_of(request.amendments.begin(), request.amendments.end(), [this](std::string_view amendment) {
    const CrashCommand command = *decode_crash_command(amendment);
    return command.kind == CommandKind::retry && command.id == retry_id_;
  });
}

}  // namespace service
