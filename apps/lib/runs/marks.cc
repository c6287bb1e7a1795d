#include "apps/lib/runs/marks.h"

#include <algorithm>
#include <iterator>

#include "apps/lib/runs/etcd_probes.h"
#include "apps/lib/runs/rare_probes.h"

namespace runs::inline lockstep_internal {

namespace {

bool meets(const sim::Plan& plan, bool runs_etcd, base::MarkNeeds needs) {
  switch (needs) {
    case base::MarkNeeds::member: return true;
    case base::MarkNeeds::group: return sim::machines_of(plan) > 1;
    case base::MarkNeeds::change: return plan.spares > 0;
    case base::MarkNeeds::repair: return sim::self_repair_of(plan) > 0;
    case base::MarkNeeds::renewal: return plan.scenario == "renewal";
    case base::MarkNeeds::service: return !runs_etcd && sim::machines_of(plan) > 1;
    case base::MarkNeeds::standby: return plan.scenario == "standby";
    case base::MarkNeeds::migration: return plan.scenario == "import";
  }
  return false;
}

std::string listed(const std::vector<base::Mark>& marks) {
  std::string out;
  for (const base::Mark mark : marks) out += (out.empty() ? "" : ", ") + std::string(base::to_text(mark));
  return out;
}

}  // namespace

void MarkTotals::add(const sim::Plan& plan, const base::MarkCounts& reached) {
  times_.add(reached);
  for (std::size_t i = 0; i < base::kMarkCount; ++i) {
    const auto mark = static_cast<base::Mark>(i);
    if (reached[mark] > 0) runs_.add(mark);
    if (meets(plan, runs_etcd_, base::needs(mark))) met_.insert(base::needs(mark));
  }
}

std::vector<base::Mark> MarkTotals::wanted() const {
  std::vector<base::Mark> out;
  for (std::size_t i = 0; i < base::kMarkCount; ++i) {
    const auto mark = static_cast<base::Mark>(i);
    if ((met_.contains(base::needs(mark)) && (runs_etcd_ || !is_etcd_probe(mark))) || runs_[mark] > 0) out.push_back(mark);
  }
  return out;
}

std::vector<base::Mark> MarkTotals::never() const {
  std::vector<base::Mark> out = wanted();
  out.erase(std::remove_if(out.begin(), out.end(), [this](base::Mark mark) { return runs_[mark] > 0; }), out.end());
  return out;
}

std::string MarkTotals::to_text() const {
  const std::vector<base::Mark> all = wanted();
  std::vector<base::Mark> none = never();
  const std::size_t missed = none.size();
  std::vector<base::Mark> once;
  for (const base::Mark mark : all) {
    if (runs_[mark] == 1) once.push_back(mark);
  }
  std::string out = "coverage probes: " + std::to_string(all.size() - missed) + " of " + std::to_string(all.size()) + " reached";
  std::vector<base::Mark> unlucky;
  std::copy_if(none.begin(), none.end(), std::back_inserter(unlucky), [](base::Mark mark) { return !why_rare(mark).empty(); });
  none.erase(std::remove_if(none.begin(), none.end(), [](base::Mark mark) { return !why_rare(mark).empty(); }), none.end());
  if (!none.empty()) out += "\nprobes never reached: " + listed(none);
  if (!unlucky.empty()) out += "\nrare probes not reached, which need more runs: " + listed(unlucky);
  if (!once.empty()) out += "\nprobes reached in one run only: " + listed(once);
  return out;
}

}  // namespace runs
