#include "core/service/state/earlier/failed_list.h"

#include <tuple>
#include <utility>

#include "core/base/assert.h"
#include "core/service/state/crash_tables.h"

namespace service::inline lockstep_internal {

namespace {

using FailedKey = std::tuple<std::uint64_t, WorkKind, std::string, FailureCause, std::string>;  // as FailedWork
using WorkInputs = std::tuple<std::string, std::string, std::string>;                           // key, request, response

std::string failed_key(const FailedWork& failed) {
  return lockstep::detail::encode(FailedKey(failed.id, failed.kind, failed.handler, failed.cause, failed.key_start));
}

// Returns the key of the row in `$failed_timers`, whose value is the key in `$failed`.
std::string failed_timer_key(const std::string& table, std::string_view key) {
  return lockstep::detail::encode(std::pair(table, std::string(key)));
}

}  // namespace

std::optional<FailedWork> FailedList::first_from(std::uint64_t id) const {
  const std::optional<std::string> key = tables_.seek(schema_.failed(), lockstep::detail::encode(id), lockstep::detail::Seek::at_or_after);
  FailedKey parts;
  if (!key || !lockstep::detail::decode(*key, parts)) return std::nullopt;
  auto& [own_id, kind, handler, cause, key_start] = parts;
  return FailedWork{own_id, kind, std::move(handler), cause, std::move(key_start)};
}

std::vector<FailedWork> FailedList::failed() const {
  std::vector<FailedWork> all;
  for (std::optional<FailedWork> one = first_from(0); one; one = first_from(all.back().id + 1)) all.push_back(std::move(*one));
  return all;
}

std::optional<FailedWork> FailedList::find(std::uint64_t id) const {
  const std::optional<FailedWork> found = first_from(id);
  return found && found->id == id ? found : std::nullopt;
}

std::optional<FailedWork> FailedList::first_pending_hook() const {
  for (FailedWork& one : failed()) {
    if (one.is_pending_hook()) return std::move(one);
  }
  return std::nullopt;
}

std::uint64_t FailedList::lost_count() const {
  const std::optional<std::string> key = tables_.seek(schema_.lost(), {}, lockstep::detail::Seek::last);
  std::uint64_t count = 0;
  return key && lockstep::detail::decode(*key, count) ? count : 0;
}

bool FailedList::add(Transaction& rows, std::uint64_t id, const Work& work, FailureCause cause) const {
  ASSERT(!find(id));
  ASSERT(cause != FailureCause::wait || work.kind == WorkKind::hook);
  const bool is_small = work.key.size() + work.request.size() + work.response.size() <= kFailedWorkBytesMax;
  if (work.kind == WorkKind::hook || (is_small && tables_.size(schema_.failed()) < kFailedWorkMax)) {
    const FailedWork failed{id, work.kind, work.handler, cause, work.key.substr(0, kSkippedKeyBytesMax)};
    rows.put(schema_.failed(), failed_key(failed), lockstep::detail::encode(WorkInputs(work.key, work.request, work.response)));
    if (work.kind == WorkKind::timer) rows.put(schema_.failed_timers(), failed_timer_key(work.handler, work.key), failed_key(failed));
    return true;
  }

  const std::uint64_t count = lost_count() + 1;
  forget_lost(rows);
  rows.put(schema_.lost(), lockstep::detail::encode(count), {});
  return false;
}

// After an error of the disk the inputs are empty, and `rows` has that error.
Work FailedList::inputs_of(Transaction& rows, const FailedWork& failed) const {
  WorkInputs inputs;
  const bool is_decoded = lockstep::detail::decode(rows.get(schema_.failed(), failed_key(failed)).value_or(""), inputs);
  ASSERT(is_decoded || !rows.status());
  auto& [key, request, response] = inputs;
  return {failed.kind, failed.handler, std::move(key), std::move(request), std::move(response)};
}

void FailedList::erase(Transaction& rows, const FailedWork& failed) const {
  if (failed.kind == WorkKind::timer) rows.erase(schema_.failed_timers(), failed_timer_key(failed.handler, inputs_of(rows, failed).key));
  const bool existed = rows.erase(schema_.failed(), failed_key(failed));
  ASSERT(existed);
}

void FailedList::erase_timer(Transaction& rows, const std::string& table, std::string_view key) const {
  if (tables_.size(schema_.failed_timers()) == 0) return;
  const std::string link = failed_timer_key(table, key);
  const std::optional<std::string_view> row = rows.get(schema_.failed_timers(), link);
  if (!row) return;
  rows.erase(schema_.failed(), std::string(*row));
  rows.erase(schema_.failed_timers(), link);
}

void FailedList::forget_lost(Transaction& rows) const { rows.erase(schema_.lost(), lockstep::detail::encode(lost_count())); }

}  // namespace service
