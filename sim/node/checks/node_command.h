// sim/node/checks/node_command.h: finds the command in a log entry (core/node/command.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/base/log_entry.h"
#include "core/replica/command.h"

namespace sim::inline lockstep_internal {

// The result points into `entry`. It is empty if the entry has no command.
inline std::string_view command_of(const base::Entry& entry) {
  if (entry.kind != base::EntryKind::command) return {};
  const base::Result<replica::DecodedCommand> record = replica::decode_command(entry.bytes());
  return record ? record->bytes : std::string_view();
}

// Returns nullopt if the entry has no command of this kind.
inline std::optional<std::string_view> message_of(const base::Entry& entry, std::uint8_t kind) {
  const std::string_view command = command_of(entry);
  if (command.empty() || static_cast<std::uint8_t>(command.front()) != kind) return std::nullopt;
  return command.substr(1);
}

}  // namespace sim
