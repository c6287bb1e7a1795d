#include "core/service/crash/own_crashes.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/hash.h"

namespace service::inline lockstep_internal {

namespace {

// A lack of file descriptors passes, and the caller asks again.
base::Result<bool> later_or_failed(const base::Error& error) {
  if (error.code == base::Code::overloaded) return false;
  return base::fail(error);
}

}  // namespace

// Another program may replay this member's recording.
OwnCrashes::OwnCrashes(const io::World& world, const node::Machine& machine, std::string_view build)
    : world_(world), machine_(machine), build_(world.random.replay_hook().number(base::hash64(build))) {}

CrashRecord OwnCrashes::record_for(std::string_view handler, HandlerRole role, std::uint64_t request) const {
  ASSERT(role != HandlerRole::unknown);
  return {{}, request, static_cast<std::uint64_t>(role), CrashRecord::kNoPromise, build_, base::hash64(handler)};
}

base::Result<bool> OwnCrashes::load() {
  if (is_loaded_) return true;
  const base::Result<std::vector<CrashRecord>> all = read_crash_records(world_.disk);
  if (!all) return later_or_failed(all.error());
  for (const CrashRecord& record : *all) {
    if (record.entry > machine_.applied()) {
      promised_entry_ = std::min(record.entry, promised_entry_.value_or(record.entry));
      continue;
    }
    if (record.has_role(HandlerRole::lost_row)) {
      // A start may have found the damage too, and replaced that store. After the loss of its WAL, a member counts its stores anew, and
      // begins with an empty one.
      const bool is_same_store = record.request_id == machine_.generation().value() && machine_.applied() > base::LogIndex();
      has_lost_row_ = has_lost_row_ || is_same_store;
    } else if (!record.is_of_entry() && record.build == build_) {
      if (!std::ranges::contains(uncounted_, record)) uncounted_.push_back(record);
      if (record.is_of_command()) continue;
    }
    if (const base::Status removed = remove_crash_record(world_.disk, record); !removed) return later_or_failed(removed.error());
  }
  if (has_lost_row_) return base::fail(base::Code::damaged, "the previous process has ended at a damaged row of this store");
  is_loaded_ = true;
  return true;
}

base::Status OwnCrashes::on_counted() {
  ASSERT(!uncounted_.empty());
  const base::Status removed = uncounted_.front().is_of_command() ? remove_crash_record(world_.disk, uncounted_.front()) : base::Status();
  if (removed) uncounted_.erase(uncounted_.begin());
  return removed || removed.error().code == base::Code::overloaded ? base::Status() : removed;
}

}  // namespace service
