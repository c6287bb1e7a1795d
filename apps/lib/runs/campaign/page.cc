// A campaign as one HTML page, without scripts. It links to the files of the findings beside it.
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "apps/lib/runs/campaign/blind_spots.h"
#include "apps/lib/runs/campaign/directory.h"
#include "apps/lib/runs/campaign/merged.h"
#include "apps/lib/runs/campaign/summary.h"
#include "apps/lib/runs/report_page.h"
#include "apps/lib/runs/time_text.h"
#include "core/base/format.h"
#include "sim/probes.h"

namespace runs::campaign::inline lockstep_internal {

namespace {

// `html` is markup already; all other text goes through as_html().
std::string element(std::string_view tag, std::string_view html, std::string_view css_class = {}) {
  const std::string attribute = css_class.empty() ? "" : " class=\"" + std::string(css_class) + "\"";
  return "<" + std::string(tag) + attribute + ">" + std::string(html) + "</" + std::string(tag) + ">\n";
}

std::string table_row(std::string_view tag, std::initializer_list<std::string> cells, std::string_view css_class = {}) {
  std::string html;
  for (const std::string& cell : cells) html += element(tag, as_html(cell));
  return element("tr", html, css_class);
}

std::string headline(const Merged& merged) {
  if (merged.has_passed()) return "No findings";
  std::string text = merged.findings.empty() ? "No findings" : count_text(merged.findings.size(), "finding");
  return merged.gaps.empty() ? text : text + ", and " + count_text(merged.gaps.size(), "gap");
}

std::string header_html(const Merged& merged) {
  const Results& totals = merged.totals;
  std::string about = "Campaign " + std::to_string(totals.seed);
  if (!totals.program.empty()) {
    about +=
        base::format(" of {} ({}), started {}", totals.program, totals.build, minute_text(static_cast<std::int64_t>(totals.started_at)));
  }
  if (merged.executables > 1) about += ". Its shards ran " + std::to_string(merged.executables) + " different executables";
  double simulated_seconds = 0;
  for (const auto& [name, search] : totals.searches) simulated_seconds += search.simulated_seconds;
  const auto metric = [](const std::string& value, std::string_view label) {
    return element("li", element("b", value) + std::string(label));
  };
  const auto part = [](std::uint64_t some, std::uint64_t all) { return std::to_string(some) + " of " + std::to_string(all); };
  return element("h1", headline(merged), merged.has_passed() ? "good" : "bad") + element("p", as_html(about) + ".", "quiet") +
         element("ul",
                 metric(std::to_string(totals.runs()), "runs") + metric(duration_text(totals.search_cpu_seconds()), "of CPU time") +
                     metric(duration_text(simulated_seconds), "simulated") +
                     metric(part(merged.complete_shards, totals.shards), "shards complete") +
                     metric(part(totals.probes.size() - unreached_probes(totals).size(), totals.probes.size()), "probes reached"),
                 "metrics");
}

std::string gaps_html(const Merged& merged) {
  if (merged.gaps.empty()) return {};
  std::string items;
  for (const std::string& gap : merged.gaps) items += element("li", as_html(gap));
  return element("h2", "Gaps") +
         element("div", element("ul", items) + element("p", "To continue a shard, run its command again. Then merge again."), "gap");
}

std::string finding_html(const MergedFinding& one, const Results& totals) {
  const Finding& finding = one.finding;
  const auto link = [&one](bool exists, std::string_view suffix, std::string_view label) {
    return exists ? "<a href=\"" + finding_file({}, one.id, suffix).string() + "\">" + std::string(label) + "</a>\n" : "";
  };
  const std::string count = count_text(sum_of(finding.failures), "failure") + " (" + failures_text(finding) + ")";
  std::string html = element("h3", element("span", as_html(finding.oracle), "oracle") + as_html(finding.message));
  html += element("p", as_html(count + ". This one is " + origin_text(finding) + "."), "quiet");
  html += element("p",
                  link(one.has_report, kReportSuffix, "Report") + link(one.has_small_trace, kSmallTraceSuffix, "Shrunk trace") +
                      link(one.has_trace, kTraceSuffix, "Original trace"),
                  "links");
  if (!best_trace(one).empty()) html += element("pre", as_html(totals.program + " replay " + best_trace(one)));
  return element("article", html, "finding");
}

std::string findings_html(const Merged& merged) {
  std::string html;
  for (const MergedFinding& finding : merged.findings) html += finding_html(finding, merged.totals);
  return html.empty() ? "" : element("h2", "Findings") + html;
}

std::string replays_html(const Results& totals) {
  if (totals.replays.empty()) return {};
  std::string rows = table_row("th", {"file", "in this campaign"});
  for (const auto& [file, outcome] : totals.replays) rows += table_row("td", {file, outcome}, outcome == kStillFails ? "bad" : "");
  return element("h2", "Earlier failures") + element("details", element("summary", as_html(replays_text(totals))) + element("table", rows));
}

std::string scenarios_html(const Results& totals) {
  struct Row {
    Counts runs;  // by strategy
    SearchTotals sum;
  };
  std::map<std::string, Row> scenarios;
  for (const auto& [name, search] : totals.searches) {
    Row& row = scenarios[search.scenario];
    row.runs[search.strategy] = search.runs;
    row.sum.failures += search.failures;
    row.sum.cpu_seconds += search.cpu_seconds;
    row.sum.pairs_tried += search.pairs_tried;
    row.sum.pairs_left += search.pairs_left;
  }
  std::string rows = table_row("th", {"scenario", "runs", "ordinary", "focused", "sweep", "swept pairs", "CPU time", "failures"});
  for (const auto& [name, row] : scenarios) {
    const auto runs = [&counts = row.runs](const std::string& strategy) {
      return counts.contains(strategy) ? std::to_string(counts.at(strategy)) : "";
    };
    const SearchTotals& sum = row.sum;
    const std::string pairs =
        sum.pairs_tried == 0 ? "" : std::to_string(sum.pairs_tried) + " of " + std::to_string(sum.pairs_tried + sum.pairs_left);
    rows += table_row("td",
                      {name, std::to_string(sum_of(row.runs)), runs("seeds"), runs("focused"), runs("sweep"), pairs,
                       duration_text(sum.cpu_seconds), std::to_string(sum.failures)},
                      sum.failures > 0 ? "bad" : "");
  }
  return element("h2", "Runs per scenario") + element("div", element("table", rows, "numbers"), "wide") +
         element("p", "The sweep aims each kind of fault at each protocol event that it has seen; a pair is one of each.", "quiet");
}

std::string probes_html(const Results& totals) {
  std::string of_workload;
  std::string of_lockstep;
  for (const std::string& name : unreached_probes(totals)) {
    if (name.starts_with(sim::kProbePrefix))
      of_workload += table_row("td", {name.substr(sim::kProbePrefix.size()), "a probe of the workload"});
    else of_lockstep += table_row("td", {name, totals.probes.at(name).note});
  }
  const std::string rows = of_workload + of_lockstep;
  return element("h2", "Probes that no run reached") +
         (rows.empty() ? element("p", "None.") : element("table", table_row("th", {"probe", "it is reached when"}) + rows));
}

std::string features_html(const Results& totals) {
  if (totals.features.empty()) return {};
  std::string rows = table_row("th", {"feature", "runs", "never ran with"});
  for (const auto& [name, runs] : totals.features) rows += table_row("td", {name, std::to_string(runs), never_ran_with(totals, name)});
  return element("h2", "Features that never ran together") + element("div", element("table", rows), "wide");
}

std::string exemptions_html(const Results& totals) {
  if (totals.exemptions.empty()) return {};
  std::string rows = table_row("th", {"exemption", "runs", "reason"});
  for (const ExemptionTotal& one : exemption_totals(totals))
    rows += table_row("td", {one.name, one.runs ? std::to_string(*one.runs) : "not counted", one.reason});
  return element("h2", "Exemptions") + element("p", "An exemption waives a check, helps a member, or withholds a fault.", "quiet") +
         element("div", element("table", rows), "wide");
}

}  // namespace

std::string campaign_page(const Merged& merged) {
  const Results& totals = merged.totals;
  return "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
         "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n" +
         element("title", "Campaign " + std::to_string(totals.seed) + ": " + headline(merged)) +
         element("style", page_assets::kCampaignStyle) +
         element("main", header_html(merged) + gaps_html(merged) + findings_html(merged) + replays_html(totals) + scenarios_html(totals) +
                             probes_html(totals) + features_html(totals) + exemptions_html(totals)) +
         "</html>\n";
}

}  // namespace runs::campaign
