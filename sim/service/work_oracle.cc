#include "sim/service/work_oracle.h"

#include "sim/exemptions.h"

namespace sim::service::inline lockstep_internal {

WorkOracle::WorkOracle(const Workload& workload, const Replay& replay, Findings& findings)
    : definition_(workload.definition()), replay_(replay), findings_(findings) {
  if (!workload.make_previous) return;
  const std::unique_ptr<lockstep::Service> service = workload.make_previous();
  const Definition& previous = lockstep::detail::definition_of(*service);
  for (const lockstep::detail::Hook& hook : definition_.hooks) {
    if (hook.version <= previous.version && find_hook(previous, hook.name) == nullptr) optional_hooks_.insert(hook.name);
  }
}

bool WorkOracle::has_old_rules() const { return !replay_.keeps_work() && findings_.exempt(Exemption::work_dropped_by_old_rules); }

const lockstep::detail::Hook* WorkOracle::missing_hook(std::uint32_t end_version) const {
  for (const lockstep::detail::Hook& hook : definition_.hooks) {
    if (hook.version < end_version && !settled_hooks_.contains(hook.name) && !optional_hooks_.contains(hook.name)) return &hook;
  }
  return nullptr;
}

void WorkOracle::on_event(base::LogIndex index, const Replay::WorkEvent& event) {
  using Kind = Replay::WorkEvent::Kind;
  const auto report = [&](const std::string& what) { findings_.safety(kName, what + " (" + event.handler + ")", {.index = index}); };
  const lockstep::detail::Hook* const hook = find_hook(definition_, event.handler);
  switch (event.kind) {
    case Kind::done:
      if (!settled_hooks_.insert(event.handler).second) report("a hook runs twice");
      if (missing_hook(hook->version) != nullptr) report("a hook runs before one of an earlier version");
      break;
    case Kind::crashed:
      if (hook != nullptr && has_old_rules()) settled_hooks_.insert(event.handler);
      if (hook == nullptr && !event.handler.starts_with('$') && !has_old_rules()) crashed_.insert(event.handler);
      break;
    case Kind::postponed:
      if (!has_old_rules()) report("a timer that must wait loses its deadline, and with it its place in the order");
      break;
    case Kind::discarded:
      if (hook != nullptr) settled_hooks_.insert(event.handler);
      [[fallthrough]];
    case Kind::retried: crashed_.extract(event.handler); break;
  }
}

void WorkOracle::on_applied(base::LogIndex index, const Replay::Effect& effect) {
  for (const Replay::WorkEvent& event : effect.work) on_event(index, event);
  for (const Change& change : effect.changes) {
    if (change.table != "$failed") continue;
    if (change.value) failed_rows_.insert(change.key);
    else failed_rows_.erase(change.key);
  }
  if (failed_rows_.size() < crashed_.size()) {
    findings_.safety(kName, "work has vanished after its handler crashed (" + *crashed_.begin() + ")", {.index = index});
  }

  const bool has_risen = std::exchange(version_, replay_.version()) < replay_.version();
  if (has_risen && replay_.has_alarm(etcdserverpb::CORRUPT) && !has_old_rules()) {
    findings_.safety(kName, "the version rises during a CORRUPT alarm, which forbids the rollback", {.index = index});
  }
}

std::string WorkOracle::find_unfinished(const Tables& tables) const {
  if (const lockstep::detail::Hook* const hook = missing_hook(version_ + 1)) return "a hook has never run (" + hook->name + ")";
  for (const lockstep::detail::IndexDefinition& index : definition_.indexes) {
    const std::string& state = definition_.tables[index.state].name;
    if (!find_row(tables, state, "active") || find_row(tables, state, "complete") || has_old_rules()) continue;
    return "an index is never completed (" + definition_.tables[index.entries].name + ")";
  }
  return crashed_.empty() ? "" : "failed work has been neither retried nor discarded (" + *crashed_.begin() + ")";
}

}  // namespace sim::service
