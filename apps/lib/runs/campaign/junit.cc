// A campaign as JUnit XML. Each finding and each gap is a failed test case, and each search without a failure is a passed one.
#include <cstdint>
#include <string>

#include "apps/lib/runs/campaign/merged.h"
#include "apps/lib/runs/campaign/summary.h"
#include "apps/lib/runs/report_page.h"
#include "core/base/format.h"

namespace runs::campaign::inline lockstep_internal {

namespace {

class JunitSuite {
 public:
  void add_passed(const std::string& group, const std::string& name, double seconds) {
    begin_case(group, name, seconds);
    cases_ += "/>\n";
  }

  void add_failed(const std::string& group, const std::string& name, const std::string& message, const std::string& details) {
    ++failures_;
    begin_case(group, name, 0);
    cases_ += ">\n      <failure message=\"" + as_html(message) + "\">" + as_html(details) + "</failure>\n    </testcase>\n";
  }

  std::string text(const std::string& name, double seconds) const {
    return base::format(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n  <testsuite name=\"{}\" tests=\"{}\" failures=\"{}\" errors=\"0\" "
        "time=\"{:f}\">\n{}  </testsuite>\n</testsuites>\n",
        as_html(name), tests_, failures_, seconds, cases_);
  }

 private:
  void begin_case(const std::string& group, const std::string& name, double seconds) {
    ++tests_;
    cases_ += "    <testcase classname=\"" + group + "\" name=\"" + as_html(name) + "\" time=\"" + std::to_string(seconds) + "\"";
  }

  std::string cases_;
  std::uint64_t tests_ = 0;
  std::uint64_t failures_ = 0;
};

}  // namespace

std::string campaign_junit(const Merged& merged) {
  JunitSuite suite;
  for (const MergedFinding& one : merged.findings) {
    const Finding& finding = one.finding;
    std::string details = origin_text(finding) + "\nfailures by scenario: " + failures_text(finding);
    if (!best_trace(one).empty()) details.append("\n").append(merged.totals.program).append(" replay ").append(best_trace(one));
    suite.add_failed("campaign.findings", one.id, finding.message, details);
  }
  for (const std::string& gap : merged.gaps) suite.add_failed("campaign.shards", gap.substr(0, gap.find(':')), gap, gap);
  for (const auto& [name, search] : merged.totals.searches) {
    if (search.runs > 0 && search.failures == 0) suite.add_passed("campaign.searches", name, search.cpu_seconds);
  }
  return suite.text("campaign " + std::to_string(merged.totals.seed), merged.totals.search_cpu_seconds());
}

}  // namespace runs::campaign
