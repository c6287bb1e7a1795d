#include "core/service/state/crash_tables.h"

#include <functional>
#include <tuple>
#include <utility>

#include "lockstep/encoding.h"

namespace service::inline lockstep_internal {

namespace {

using SkippedKey = std::tuple<std::uint64_t, std::uint64_t, std::string, bool, std::string>;  // as SkippedHandler
using CrashKey = std::tuple<std::string, std::uint64_t, std::uint64_t>;                       // handler, ID, build

// From feature level 16 on, the fields of a Crash follow.
using DetailedCrashKey = std::tuple<std::string, std::uint64_t, std::uint64_t, std::uint64_t, std::uint64_t, lockstep::Time>;

struct CrashRow {
  std::string handler;
  std::uint64_t id = 0;
  std::uint64_t build = 0;
  Crash crash = {};
};

std::optional<CrashRow> decode_crash_row(std::string_view key) {
  if (CrashKey parts; lockstep::detail::decode(key, parts)) return CrashRow{std::get<0>(parts), std::get<1>(parts), std::get<2>(parts)};
  DetailedCrashKey parts;
  if (!lockstep::detail::decode(key, parts)) return std::nullopt;
  const auto& [handler, id, build, role, request, at] = parts;
  return CrashRow{handler, id, build, {static_cast<HandlerRole>(role), request, at}};
}

bool roles_match(HandlerRole one, HandlerRole other) {
  return one == other || one == HandlerRole::unknown || other == HandlerRole::unknown;
}

// Whether `holds` is true of any two crashes that add up.
bool has_crash_pair(const CrashedHandler& handler, const std::function<bool(const Crash&, const Crash&)>& holds) {
  for (const auto& [id, one] : handler.crashes) {
    for (auto later = handler.crashes.upper_bound(id); later != handler.crashes.end(); ++later) {
      const Crash& other = later->second;
      if (roles_match(one.role, other.role) && std::chrono::abs(one.at - other.at) <= kCrashLifetime && holds(one, other)) return true;
    }
  }
  return false;
}

std::string crash_prefix(std::string_view handler) {
  std::string prefix;
  lockstep::detail::Encoding<std::string>::append(prefix, handler, false);
  return prefix;
}

}  // namespace

bool CrashedHandler::is_disabled(HandlerRole role) const {
  return has_crash_pair(*this, [role](const Crash& one, const Crash& other) {
    return roles_match(role, one.role) && roles_match(role, other.role) && (one.request == 0 || one.request != other.request);
  });
}

bool CrashedHandler::has_crashed_command(std::uint64_t request) const {
  const auto found = crashes.find(request);
  return request != 0 && found != crashes.end() && found->second.request == request;
}

bool CrashedHandler::refuses(std::uint64_t request) const {
  if (has_crashed_command(request)) return crashes.at(request).role == HandlerRole::method;  // work is parked instead
  return request != 0 && has_crash_pair(*this, [request](const Crash& one, const Crash& other) {
           return one.request == request && other.request == request;
         });
}

std::size_t CrashedHandler::refused_request_count() const {
  std::set<std::uint64_t> refused;
  for (const auto& [id, crash] : crashes) {
    if (refuses(crash.request)) refused.insert(crash.request);
  }
  return refused.size();
}

std::vector<std::string> CrashTables::keys_with_prefix(TableId table, std::string_view prefix) const {
  std::vector<std::string> keys;
  std::optional<std::string> key = tables_.seek(table, prefix, lockstep::detail::Seek::at_or_after);
  for (; key && key->starts_with(prefix); key = tables_.seek(table, keys.back(), lockstep::detail::Seek::after)) keys.emplace_back(*key);
  return keys;
}

bool CrashTables::was_skipped(base::LogIndex entry, std::uint64_t step) const {
  return !keys_with_prefix(schema_.skipped(), lockstep::detail::encode(std::pair(entry.value(), step))).empty();
}

std::vector<SkippedHandler> CrashTables::last_skipped(std::size_t count_max) const {
  std::vector<SkippedHandler> skipped;
  std::optional<std::string> key = tables_.seek(schema_.skipped(), {}, lockstep::detail::Seek::last);
  for (; key && skipped.size() < count_max; key = tables_.seek(schema_.skipped(), *key, lockstep::detail::Seek::before)) {
    SkippedKey parts;
    if (!lockstep::detail::decode(*key, parts)) continue;
    auto& [entry, step, handler, is_by_operator, timer] = parts;
    skipped.push_back({base::LogIndex(entry), step, std::move(handler), is_by_operator, std::move(timer)});
  }
  return skipped;
}

CrashedHandler CrashTables::crashes_of(std::string_view handler) const {
  CrashedHandler crashed{std::string(handler)};
  for (const std::string& key : keys_with_prefix(schema_.crashes(), crash_prefix(handler))) {
    const std::optional<CrashRow> row = decode_crash_row(key);
    if (!row) continue;
    // Some work may have both thrown and crashed.
    Crash& crash = crashed.crashes.emplace(row->id, row->crash).first->second;
    if (row->crash.request == row->id) crash.request = row->id;
    crashed.builds.insert(row->build);
  }
  return crashed;
}

std::vector<CrashedHandler> CrashTables::all_crashed() const {
  std::vector<CrashedHandler> all;
  for (const std::string& key : keys_with_prefix(schema_.crashes(), {})) {
    const std::optional<CrashRow> row = decode_crash_row(key);
    if (row && (all.empty() || all.back().name != row->handler)) all.push_back(crashes_of(row->handler));
  }
  return all;
}

void CrashTables::add_skipped(Transaction& rows, const CrashCommand& skip, std::string_view key) const {
  ASSERT(skip.kind == CommandKind::skip);
  const SkippedKey parts(skip.entry.value(), skip.step, skip.handler, skip.is_by_operator, key.substr(0, kSkippedKeyBytesMax));
  rows.put(schema_.skipped(), lockstep::detail::encode(parts), {});
}

std::string restored_skip_key(std::string_view key, std::uint64_t position) {
  SkippedKey parts;
  if (!lockstep::detail::decode(key, parts)) return std::string(key);
  std::get<0>(parts) = 0;
  std::get<1>(parts) = position;
  return lockstep::detail::encode(parts);
}

void CrashTables::forget_entries(Transaction& rows) const {
  std::uint64_t position = 0;
  for (const std::string& key : keys_with_prefix(schema_.skipped(), {})) {
    rows.erase(schema_.skipped(), key);
    rows.put(schema_.skipped(), restored_skip_key(key, position++), {});
  }
}

void CrashTables::add_crash(Transaction& rows, const CrashCommand& command, const Crash& crash) const {
  using lockstep::detail::encode;
  if (crash.role == HandlerRole::unknown) {
    for (const std::uint64_t build : command.builds) rows.put(schema_.crashes(), encode(CrashKey(command.handler, command.id, build)), {});
    return;
  }

  const CrashedHandler before = crashes_of(command.handler);
  for (const std::string& key : keys_with_prefix(schema_.crashes(), crash_prefix(command.handler))) {
    const std::optional<CrashRow> old = decode_crash_row(key);
    const bool has_expired = old && crash.at - old->crash.at > kCrashLifetime;
    if (has_expired && !before.is_disabled(old->crash.role) && !before.refuses(old->crash.request)) rows.erase(schema_.crashes(), key);
  }

  const lockstep::Time at = before.crashes.contains(command.id) ? before.crashes.at(command.id).at : crash.at;
  const auto role = static_cast<std::uint64_t>(crash.role);
  for (const std::uint64_t build : command.builds) {
    rows.put(schema_.crashes(), encode(DetailedCrashKey(command.handler, command.id, build, role, crash.request, at)), {});
  }
}

void CrashTables::forget_crash(Transaction& rows, std::string_view handler, std::uint64_t id) const {
  for (const std::string& key : keys_with_prefix(schema_.crashes(), crash_prefix(handler) + lockstep::detail::encode(id)))
    rows.erase(schema_.crashes(), key);
}

void CrashTables::forget_crashes(Transaction& rows, std::string_view handler) const {
  for (const std::string& key : keys_with_prefix(schema_.crashes(), crash_prefix(handler))) rows.erase(schema_.crashes(), key);
}

}  // namespace service
