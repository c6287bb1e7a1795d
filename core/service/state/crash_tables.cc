#include "core/service/state/crash_tables.h"

#include <tuple>
#include <utility>

#include "lockstep/encoding.h"

namespace service::inline lockstep_internal {

namespace {

using SkippedKey = std::tuple<std::uint64_t, std::uint64_t, std::string, bool, std::string>;  // as SkippedHandler
using CrashKey = std::tuple<std::string, std::uint64_t, std::uint64_t>;                       // handler, ID, build

std::string crash_prefix(std::string_view handler) {
  std::string prefix;
  lockstep::detail::Encoding<std::string>::append(prefix, handler, false);
  return prefix;
}

}  // namespace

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
    CrashKey parts;
    if (!lockstep::detail::decode(key, parts)) continue;
    crashed.crashes.insert(std::get<1>(parts));
    crashed.builds.insert(std::get<2>(parts));
  }
  return crashed;
}

std::vector<CrashedHandler> CrashTables::all_crashed() const {
  std::vector<CrashedHandler> all;
  for (const std::string& key : keys_with_prefix(schema_.crashes(), {})) {
    CrashKey parts;
    if (!lockstep::detail::decode(key, parts)) continue;
    if (all.empty() || all.back().name != std::get<0>(parts)) all.push_back(crashes_of(std::get<0>(parts)));
  }
  return all;
}

void CrashTables::add_skipped(Transaction& rows, const CrashCommand& skip, std::string_view key) const {
  const SkippedKey parts(skip.entry.value(), skip.step, skip.handler, skip.is_by_operator, key.substr(0, kSkippedKeyBytesMax));
  rows.put(schema_.skipped(), lockstep::detail::encode(parts), {});
}

void CrashTables::add_crash(Transaction& rows, const CrashCommand& crash) const {
  for (const std::uint64_t build : crash.builds) {
    rows.put(schema_.crashes(), lockstep::detail::encode(CrashKey(crash.handler, crash.id, build)), {});
  }
}

void CrashTables::forget_crashes(Transaction& rows, std::string_view handler) const {
  for (const std::string& key : keys_with_prefix(schema_.crashes(), crash_prefix(handler))) rows.erase(schema_.crashes(), key);
}

}  // namespace service
