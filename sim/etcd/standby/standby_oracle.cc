#include "sim/etcd/standby/standby_oracle.h"

#include <algorithm>
#include <utility>

#include "core/base/format.h"

namespace sim::etcd::inline lockstep_internal {

ClusterView view_of(::etcd::StateMachine& machine) {
  ClusterView view{.applied = machine.applied(), .revision = machine.revision(), .standby = machine.standby().state()};
  mvcc::Store& store = machine.store();
  const io::Budget budget = store.budget();  // the member must not pay for this
  store.visit_slice({"", mvcc::kOpenEnd}, store.current(), UINT64_MAX, [&view](std::string_view key, const mvcc::KeyVersion& version) {
    view.keys.append(key).append("@" + base::to_text(version.created) + "#" + std::to_string(version.version) + " ");
    return true;
  });
  store.budget() = budget;
  for (const auto& [id, lease] : machine.leases().all()) view.lease_ttls[static_cast<std::int64_t>(id)] = lease.granted_ttl;
  view.auth_revision = machine.users().revision();
  for (const auto& [name, user] : machine.users().users()) view.users += name + ":" + user.password + " ";
  for (const auto& [name, role] : machine.users().roles()) view.users += name + " ";
  for (const auto& [alarm, stored] : machine.alarms().all()) {
    if (alarm.first == etcdserverpb::CORRUPT) view.alarms.push_back(alarm.second.value());
    if (alarm.first == etcdserverpb::NOSPACE) view.space_alarms.push_back(alarm.second.value());
  }
  return view;
}

void StandbyOracle::require(bool holds, const std::string& otherwise) {
  if (!holds) findings_.safety(kName, otherwise);
}

void StandbyOracle::on_source(ClusterView view) {
  if (view.applied < source_.applied) return;
  keys_.try_emplace(view.revision, view.keys);
  users_.try_emplace(view.auth_revision, view.users);
  for (const std::uint64_t alarm : view.alarms) fenced_.try_emplace(alarm, view);
  if (view.alarms.empty() != source_.alarms.empty()) holds_fence_ = !view.alarms.empty();
  else if (view.space_alarms.empty() != source_.space_alarms.empty()) holds_fence_ = false;
  source_ = std::move(view);
  if (promoted_) check_promotion();
}

void StandbyOracle::on_standby(const ClusterView& view) {
  const ::etcd::standby::State& state = view.standby;
  const bool is_promoted = state.phase() == ::etcd::standby::PROMOTED;
  if (is_promoted && promoted_) return;
  require(state.report().stopped().empty(), "the standby stopped without a cause: " + state.report().stopped());
  require(state.report().difference().empty(), "the standby differs from its source: " + state.report().difference());
  const std::int64_t revision = is_promoted ? state.revision() : view.revision;
  if (!keys_.contains(revision) || keys_[revision] != view.keys) {
    findings_.safety(kName, "at revision " + std::to_string(revision) + " the standby has the keys " + view.keys + "but the source had " +
                                keys_[revision]);
  }
  require(users_[view.auth_revision] == view.users, "the standby's users are not those of the source at the same auth revision");
  // The operator stops the source in this phase, so it must be right even if the promotion is aborted later.
  if (state.phase() == ::etcd::standby::FENCED) {
    const auto fenced = fenced_.find(state.fence());
    require(fenced != fenced_.end() && fenced->second.revision == view.revision && fenced->second.lease_ttls == view.lease_ttls,
            "the standby has ended its comparison, but has another revision or other leases than its fenced source");
  }
  if (!is_promoted) return;
  promoted_ = view;
  check_promotion();
}

void StandbyOracle::check_promotion() {
  const ::etcd::standby::State& state = promoted_->standby;
  if (state.bump() > 0) return require(promoted_->revision > source_.revision, "a forced promotion reuses revisions of the source");
  require(std::ranges::contains(source_.alarms, state.fence()), "the standby is promoted, but the source is not fenced");
  require(!is_etcd_3_5_ || (holds_fence_ && !source_.space_alarms.empty()),
          "the standby is promoted, but its source runs etcd 3.5, where a NOSPACE alarm has replaced the fence or would do so");
  require(promoted_->revision == source_.revision,
          base::format("the standby was promoted at revision {}, but the source has {}", promoted_->revision, source_.revision));
  require(promoted_->lease_ttls == source_.lease_ttls, "the standby was promoted with other leases or TTLs than those of the source");
  require(promoted_->auth_revision >= fenced_[state.fence()].auth_revision,
          "the standby was promoted without a change of users from before the fence");
}

}  // namespace sim::etcd
