#include "core/replica/amendments.h"

#include <algorithm>
#include <variant>

#include "core/replica/command.h"

namespace replica::inline lockstep_internal {

std::optional<base::LogIndex> entry_amended_by(const base::Entry& entry, const ApplyGate& gate) {
  if (entry.kind != base::EntryKind::command) return std::nullopt;
  const base::Result<DecodedCommand> command = decode_command(entry.bytes());
  const std::optional<base::LogIndex> amended = command ? gate.amended_entry(command->bytes) : std::nullopt;
  return amended && *amended != base::LogIndex() && *amended < entry.id.index ? amended : std::nullopt;
}

void Amendments::add(std::span<const base::Entry> entries, const ApplyGate& gate) {
  if (entries.empty()) return;
  truncate_after(entries.front().id.index.previous());
  for (const base::Entry& entry : entries) {
    if (const std::optional<base::LogIndex> amended = entry_amended_by(entry, gate)) amended_[entry.id.index] = *amended;
  }
}

std::vector<base::LogIndex> Amendments::of(base::LogIndex entry) const {
  std::vector<base::LogIndex> found;
  for (auto one = amended_.upper_bound(entry); one != amended_.end(); ++one) {
    if (one->second == entry) found.push_back(one->first);
  }
  return found;
}

// A lower index may separate another entry from its amendment, which is then an earlier one. So this goes backwards.
base::LogIndex Amendments::highest_safe_commit(base::LogIndex reach) const {
  for (auto one = amended_.rbegin(); one != amended_.rend() && one->first > reach; ++one) reach = std::min(reach, one->second.previous());
  return reach;
}

void Amendments::limit_commit(raft::Message& message) const {
  if (auto* const heartbeat = std::get_if<raft::Heartbeat>(&message)) heartbeat->committed = highest_safe_commit(heartbeat->committed);
  auto* const append = std::get_if<raft::Append>(&message);
  if (append == nullptr) return;
  // The follower commits no further than the end of the message.
  const base::LogIndex reach = std::min(append->committed, append->previous.index.plus(append->entries.size()));
  if (const base::LogIndex safe = highest_safe_commit(reach); safe < reach) append->committed = safe;
}

}  // namespace replica
