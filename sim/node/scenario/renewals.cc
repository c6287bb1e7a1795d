#include "sim/node/scenario/renewals.h"

#include "sim/exemptions.h"

namespace sim::inline lockstep_internal {

void Renewals::on_committed(const base::Entry& entry) {
  if (entry.kind == base::EntryKind::configuration) configuration_ = raft::decode_configuration(entry.bytes()).value_or(configuration_);
}

void Renewals::on_serving(base::MemberId member) {
  serving_.insert(member);
  restarting_.erase(member);
  for (auto& [other, asked] : asked_) asked.have_served.insert(member);
}

void Renewals::on_permitted(base::MemberId member) {
  const auto report = [&](const std::string& why) {
    findings_.safety(kName, "member " + to_text(member) + " may restart although " + why);
  };
  const Asked& asked = asked_.at(member);
  const auto is_voter = [&](base::MemberId one) { return configuration_.is_voter(one) && asked.configuration.is_voter(one); };
  std::size_t others = 0;
  for (const base::MemberId voter : configuration_.voters()) {
    if (voter == member || !is_voter(voter)) continue;
    ++others;
    if (is_voter(member) && restarting_.contains(voter)) report("the restart of " + to_text(voter) + " is not finished");
    if (!asked.have_served.contains(voter)) report(to_text(voter) + " is not serving");
  }
  if (needs_quorum_ && 2 * others <= configuration_.voter_count()) {
    if (configuration_ == asked.configuration) report("the other voters are not a quorum");
    else findings_.exempt(Exemption::restart_during_change);
  }
  ++count_;
  if (is_voter(member)) restarting_.insert(member);
  serving_.erase(member);
}

}  // namespace sim
