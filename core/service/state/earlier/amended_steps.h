// core/service/state/earlier/amended_steps.h: what the amendments of a leader of 0.4.0 to 0.6.0 say about the entry that is being applied.
//
// Such a leader has skipped a handler in which all members had crashed, or has confirmed that some work had thrown on a majority. In
// both cases the step fails without running, wherever the entry is applied later.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <vector>

#include "core/base/assert.h"
#include "core/service/command.h"

namespace service::inline lockstep_internal {

class AmendedSteps {
 public:
  static std::optional<base::LogIndex> amended_entry(std::string_view command) {
    const std::optional<CrashCommand> decoded = is_amendment(command) ? decode_crash_command(command) : std::nullopt;
    return decoded ? std::optional(decoded->entry) : std::nullopt;
  }

  // Call it before each entry. The views must last until that is applied.
  void begin_entry(base::LogIndex entry, std::span<const std::string_view> amendments) {
    skips_.clear();
    confirmed_errors_.clear();
    for (const std::string_view amendment : amendments) {
      const CrashCommand command = *decode_crash_command(amendment);
      ASSERT(command.entry == entry);
      if (command.kind == CommandKind::skip) skips_.push_back(command);
      if (command.kind == CommandKind::confirm_error) confirmed_errors_.insert(command.step);
    }
  }

  const std::vector<CrashCommand>& skips() const { return skips_; }
  bool has_confirmed_error(std::uint64_t step) const { return confirmed_errors_.contains(step); }

 private:
  std::vector<CrashCommand> skips_;
  std::set<std::uint64_t> confirmed_errors_;
};

}  // namespace service
