// apps/lib/runs/marks.h: which of the rare branches (core/base/marks.h) a batch of runs has been in.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "core/base/mark.h"
#include "sim/plan/plan.h"

namespace runs::inline lockstep_internal {

class MarkTotals {
 public:
  explicit MarkTotals(bool runs_etcd = true) : runs_etcd_(runs_etcd) {}

  void add(const sim::Plan& plan, const base::MarkCounts& reached);

  // Of those that one of the plans could reach, as far as the group goes that it is about; and whatever was reached.
  std::vector<base::Mark> wanted() const;
  std::vector<base::Mark> never() const;  // likewise, and none of the runs has
  std::uint64_t times(base::Mark mark) const { return times_[mark]; }
  std::uint64_t runs(base::Mark mark) const { return runs_[mark]; }  // that have

  // `coverage probes: 57 of 60 reached`, then a line each for those never reached, the rare ones among them (rare_probes.h), and those reached once.
  std::string to_text() const;

 private:
  const bool runs_etcd_;
  std::set<base::MarkNeeds> met_ = {base::MarkNeeds::member};  // by at least one plan
  base::MarkCounts times_;
  base::MarkCounts runs_;
};

}  // namespace runs
