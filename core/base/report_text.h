// core/base/report_text.h: times and log entries as the reports of simulated runs and of replays show them.
#pragma once

#include <cstdlib>
#include <string>

#include "core/base/format.h"
#include "core/base/ids.h"
#include "core/base/time.h"

namespace base::inline lockstep_internal {

// Returns a text such as `3.201 s` or `12 ms`.
inline std::string rounded_text(Duration time) {
  const auto nanoseconds = static_cast<double>(time.count());
  if (std::abs(time.count()) >= 1'000'000'000) return base::format("{:.3f} s", nanoseconds / 1e9);
  if (std::abs(time.count()) >= 1'000'000) return base::format("{:.0f} ms", nanoseconds / 1e6);
  return base::format("{:.0f} µs", nanoseconds / 1e3);
}

inline std::string entry_id_text(EntryId id) {
  if (id.index == LogIndex()) return "index 0";
  return to_text(id.index) + " (term " + to_text(id.term) + ")";
}

inline std::string entry_label(EntryId id) { return id.index == LogIndex() ? "index 0" : "entry " + entry_id_text(id); }

}  // namespace base
