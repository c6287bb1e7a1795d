#include "sim/service/oracles/outbox_oracle.h"

#include <chrono>
#include <cstdint>

#include "lockstep/outbox.h"

namespace sim::service::inline lockstep_internal {

void OutboxOracle::on_committed(base::LogIndex index, const Replay::Effect& effect, base::Duration now) {
  const std::string entry = "entry " + base::to_text(index);
  if (effect.result) {
    const auto pending = pending_.find({effect.result->outbox, effect.result->row});
    if (pending != pending_.end() && !requests_.at(pending->second).responses.contains(effect.result->response)) {
      findings_.safety(kName, entry + " has a response that the outside system never gave to its request", {.index = index});
    }
  }
  for (const Change& change : effect.changes) {
    if (find_outbox(definition_, change.table) == nullptr) continue;
    if (!change.value) {
      pending_.erase({change.table, change.key});
      continue;
    }
    const lockstep::detail::OutboxRow row = *lockstep::detail::decode_outbox_row(*change.value);
    pending_[{change.table, change.key}] = row.key;
    if (requests_.try_emplace(row.key, Request{change.table, change.key, row.request, now}).second) continue;
    findings_.safety(kName, entry + " gives a request the key of an earlier one (" + row.key + ")", {.index = index});
  }
}

void OutboxOracle::on_attempt(const std::string& outbox, std::string_view request, const lockstep::Delivery& delivery,
                              const lockstep::Result<std::string>& response, base::Duration now) {
  const auto found = requests_.find(delivery.key);
  if (found == requests_.end() || found->second.outbox != outbox || found->second.request != request) {
    return findings_.safety(kName, "a member delivers a request that the log does not have with this key (" + delivery.key + ")");
  }
  found->second.tried_at = now;
  if (response) found->second.responses.insert(*response);
}

std::string OutboxOracle::find_neglected(base::Duration since) const {
  // Requests that keep failing take turns, and each attempt holds its slot for a while.
  const base::Duration round = static_cast<std::int64_t>(pending_.size()) * std::chrono::milliseconds(200);
  for (const auto& [row, key] : pending_) {
    if (requests_.at(key).tried_at + round >= since) continue;
    return "an outbox request has no result, and no member has tried it for long (" + row_name(definition_, row.first, row.second) + ")";
  }
  return {};
}

}  // namespace sim::service
