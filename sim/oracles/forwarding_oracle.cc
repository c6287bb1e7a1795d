#include "sim/oracles/forwarding_oracle.h"

#include <variant>

#include "core/base/hash.h"
#include "sim/exemptions.h"
#include "sim/report/words.h"

namespace sim::inline lockstep_internal {

void ForwardingOracle::on_event(std::string_view member, const io::Event& event) {
  if (std::holds_alternative<io::Stopped>(event)) return on_crash(member);
  if (const auto* const recovered = std::get_if<io::Recovered>(&event)) names_[recovered->self] = member;
  const auto* const forwarding = std::get_if<io::Forwarding>(&event);
  if (forwarding == nullptr) return;
  switch (forwarding->step) {
    case io::Forwarding::Step::sent:
      in_flight_.emplace(base::hash64(forwarding->command), InFlight{std::string(member), forwarding->peer, truth_.now()});
      return;
    case io::Forwarding::Step::received: in_flight_.erase(base::hash64(forwarding->command)); return;
    case io::Forwarding::Step::broken:
      std::erase_if(in_flight_, [&](const auto& one) { return one.second.from == member && one.second.to == forwarding->peer; });
      return;
  }
}

void ForwardingOracle::on_crash(std::string_view member) {
  std::erase_if(in_flight_, [member](const auto& one) { return one.second.from == member; });
}

// The proposal may wait in the sender's queue, so a later write can carry it.
bool ForwardingOracle::may_be_corrupted(const InFlight& proposal) const {
  const auto leader = names_.find(proposal.to);
  return leader != names_.end() && truth_.has_corrupted(proposal.from, leader->second, proposal.sent_at, proposal.sent_at + kArrivesWithin);
}

void ForwardingOracle::judge(std::string_view member) {
  for (const auto& [hash, proposal] : in_flight_) {
    if (proposal.from != member || truth_.now() - proposal.sent_at < kArrivesWithin) continue;
    if (may_be_corrupted(proposal) && findings_.exempt(Exemption::proposal_lost_to_corruption)) continue;
    findings_.report(VerdictKind::liveness, kName,
                     "member " + proposal.from + " forwarded a proposal at " + seconds_text(proposal.sent_at) +
                         " that never arrived, although no connection to the leader broke",
                     Subject{{}, proposal.from, {}});
    return;
  }
}

}  // namespace sim
