#include "apps/runs/marks.h"

#include <algorithm>
#include <iterator>

#include "apps/runs/etcd_probes.h"
#include "apps/runs/rare_probes.h"

namespace runs {

namespace {

base::MarkNeeds what_it_has(const sim::Plan& plan) {
  if (plan.spares > 0) return base::MarkNeeds::change;
  return plan.members > 1 ? base::MarkNeeds::group : base::MarkNeeds::member;
}

std::string listed(const std::vector<base::Mark>& marks) {
  std::string out;
  for (const base::Mark mark : marks) out += (out.empty() ? "" : ", ") + std::string(base::to_text(mark));
  return out;
}

}  // namespace

void MarkTotals::add(const sim::Plan& plan, const base::MarkCounts& reached) {
  has_ = std::max(has_, what_it_has(plan));
  times_.add(reached);
  for (std::size_t i = 0; i < base::kMarkCount; ++i) {
    const auto mark = static_cast<base::Mark>(i);
    if (reached[mark] > 0) runs_.add(mark);
  }
}

std::vector<base::Mark> MarkTotals::wanted() const {
  std::vector<base::Mark> out;
  for (std::size_t i = 0; i < base::kMarkCount; ++i) {
    const auto mark = static_cast<base::Mark>(i);
    if ((base::needs(mark) <= has_ && (runs_etcd_ || !is_etcd_probe(mark))) || runs_[mark] > 0) out.push_back(mark);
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
