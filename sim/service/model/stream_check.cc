#include "sim/service/model/stream_check.h"

#include <algorithm>
#include <cstddef>

namespace sim::service::inline lockstep_internal {

namespace {

// A cursor that skips for ever would stop the run.
constexpr std::size_t kSkipsMax = 10'000;

}  // namespace

std::vector<Execution> StreamCheck::next_steps(Tables& tables, const Moment& moment) {
  std::vector<Execution> steps;
  std::vector<std::string> open(requests_.begin(), requests_.end());
  while (!open.empty()) {
    Call call = call_;
    call.request = parse_as(*call_.method->request, open.back());
    open.pop_back();
    for (Execution& step : reference_.read_at(tables, moment, call)) {
      if (!step.is_skip) {
        steps.push_back(std::move(step));
        continue;
      }
      note_scans(step, tables);
      if (requests_.size() < kSkipsMax && requests_.insert(step.next_request).second) open.push_back(step.next_request);
    }
  }
  return steps;
}

void StreamCheck::restart(const Call& first) {
  call_ = first;
  requests_ = {lockstep::detail::encode(*first.request)};
  last_.reset();
  first_positions_.clear();
  seen_rows_.clear();
}

bool StreamCheck::is_quiet(const Execution& step) const { return step.waits_for || repeats(step.answer); }

void StreamCheck::accept(const Execution& step, const Tables& tables) {
  last_ = step.answer;
  if (!call_.method->cursor) return;
  note_scans(step, tables);
  call_.request = parse_as(*call_.method->request, step.next_request);
  requests_ = {step.next_request};
}

// A handler may also look at the start of its table, for example to find out whether the position is too old.
std::map<StreamCheck::Feed, std::string> StreamCheck::positions_in(const Execution& step) {
  std::map<Feed, std::string> positions;
  for (const Scanned& scan : step.scans) {
    std::string& position = positions[{scan.table, scan.whole.end}];
    position = std::max(position, scan.whole.first);
  }
  return positions;
}

void StreamCheck::note_scans(const Execution& step, const Tables& tables) {
  first_positions_.merge(positions_in(step));
  for (const Scanned& scan : step.scans) {
    const auto rows = tables.find(scan.table);
    if (rows == tables.end()) continue;
    auto row = rows->second.lower_bound(scan.part.first);
    for (; row != rows->second.end() && (!scan.part.end || row->first < *scan.part.end); ++row) seen_rows_.emplace(scan.table, row->first);
  }
}

std::string StreamCheck::find_gap(const Definition& definition, Tables& tables, const Moment& moment) {
  const std::vector<Execution> steps = next_steps(tables, moment);
  const auto waits = [](const Execution& step) { return step.waits_for.has_value(); };
  if (steps.empty() || !std::all_of(steps.begin(), steps.end(), waits)) return {};
  for (const auto& [feed, position] : positions_in(steps.front())) {
    const auto first = first_positions_.find(feed);
    if (first == first_positions_.end()) continue;
    const Table& rows = tables[feed.first];
    for (auto row = rows.lower_bound(first->second); row != rows.end() && row->first < position; ++row) {
      if (seen_rows_.contains({feed.first, row->first})) continue;
      return "a cursor has a gap: it waits for later rows, but has never read an earlier one (" + call_text(call_) + " has passed " +
             row_name(definition, feed.first, row->first) + "); give each new row a greater key than all others, such as `at.index`";
    }
  }
  return {};
}

}  // namespace sim::service
