#include "sim/service/oracles/limit_oracle.h"

#include "core/base/format.h"
#include "sim/node/sizes/sizes.h"
#include "sim/service/scenario/sizes.h"

namespace sim::service::inline lockstep_internal {

LimitOracle::LimitOracle(const Plan& plan, const Definition& definition, Findings& findings, Counts& counts)
    : limit_bytes_(size_or(plan, kQuotaSize, 0) * 9 / 8), findings_(findings), counts_(counts) {
  for (const lockstep::detail::OutboxDefinition& outbox : definition.outboxes)
    results_max_ += size_or(plan, kOutboxInFlightSize, outbox.options.in_flight_max);
}

// The leader appends an entry before any follower does.
void LimitOracle::on_appended(std::string_view member, base::EntryId entry) {
  const auto applied = applied_.find(member);
  if (limit_bytes_ > 0) seen_by_leader_.try_emplace(entry, applied != applied_.end() ? applied->second : base::LogIndex());
}

void LimitOracle::on_committed(base::EntryId entry, Kind kind, const Tables& tables) {
  if (limit_bytes_ == 0) return;
  std::uint64_t bytes = 0;
  for (const auto& [name, rows] : tables) {
    if (name.starts_with('$')) continue;
    for (const auto& [key, value] : rows) bytes += key.size() + value.size();
  }
  const std::uint64_t before = bytes_.back();
  bytes_.push_back(bytes);

  const std::uint64_t seen = seen_by_leader_[entry].value();
  if (seen >= bytes_.size() || bytes_[seen] < limit_bytes_) return late_counts_.clear();
  if (kind == Kind::other) return;
  ++counts_["work_beyond_the_reserve"];
  constexpr std::uint64_t kTicksPerRoundMax = 16;
  if (bytes <= before || ++late_counts_[{entry.term, kind}] <= (kind == Kind::tick ? kTicksPerRoundMax : results_max_)) return;
  findings_.safety(kName,
                   base::format("entry {} adds {} bytes, although its leader had {}, and the reserve ends at {}",
                                base::to_text(entry.index), bytes - before, bytes_[seen], limit_bytes_),
                   {.index = entry.index});
}

}  // namespace sim::service
