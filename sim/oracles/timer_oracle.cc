#include "sim/oracles/timer_oracle.h"

#include "sim/exemptions.h"

namespace sim::inline lockstep_internal {

namespace {
constexpr base::Duration kBeginning = std::chrono::seconds(8);

// As much of a member's time as certainly passed on it: its clock may run fast by a fifth.
base::Duration true_time(base::Duration local) { return local * 4 / 5; }

std::string whole_milliseconds(base::Duration time) { return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(time).count()) + " ms"; }
}  // namespace

void TimerOracle::on_start(std::string_view name) { members_[std::string(name)] = {truth_.now(), std::nullopt}; }

bool TimerOracle::is_sole_voter(std::string_view name) const {
  const Configurations::Change* const group = configurations_.newest(name);
  return group != nullptr && is_quorum(group->configuration, {configurations_.id_of(name)});
}

void TimerOracle::on_event(std::string_view name, const io::Event& event) {
  const auto* vote = std::get_if<io::VoteGiven>(&event);
  const auto* taken = std::get_if<io::PartTaken>(&event);
  if (least_ == base::Duration::zero() || (vote == nullptr && taken == nullptr)) return;
  Member& member = members_.find(name)->second;
  const base::Duration now = truth_.now();
  if (vote != nullptr) {
    member.voted = now;
    return;
  }
  const bool is_sooner = member.voted && now - *member.voted < true_time(least_);
  if (taken->part == io::Part::candidate && is_sooner && !taken->is_asked && !is_sole_voter(name) &&
      !(now - member.started <= kBeginning && findings_.exempt(Exemption::early_campaign_after_start))) {
    findings_.safety(kName, "member " + std::string(name) + " campaigned " + whole_milliseconds(now - *member.voted) +
                                " after it voted for another member; the minimum election timeout is " + whole_milliseconds(least_));
  }
  if (taken->part != io::Part::follower || taken->leader != base::MemberId::none) member.voted.reset();
}

}  // namespace sim
