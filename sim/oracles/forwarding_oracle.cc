#include "sim/oracles/forwarding_oracle.h"

#include <variant>

#include "core/base/hash.h"
#include "sim/exemptions.h"
#include "sim/report/words.h"

namespace sim::inline lockstep_internal {

void ForwardingOracle::on_event(std::string_view member, const io::Event& event) {
  if (std::holds_alternative<io::Stopped>(event)) return on_crash(member);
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

void ForwardingOracle::judge(std::string_view member, base::Duration corrupts_until) {
  for (const auto& [hash, proposal] : in_flight_) {
    if (proposal.from != member || truth_.now() - proposal.sent_at < kArrivesWithin) continue;
    if (proposal.sent_at < corrupts_until && findings_.exempt(Exemption::proposal_lost_to_corruption)) continue;
    findings_.report(VerdictKind::liveness, kName,
                     "member " + proposal.from + " forwarded a proposal at " + seconds_text(proposal.sent_at) +
                         " that never arrived, although no connection to the leader broke",
                     Subject{{}, proposal.from, {}});
    return;
  }
}

}  // namespace sim
