// apps/lib/runs/isolated_run.h: runs in processes of their own.
//
// SQLite's generator is process-global, so parallel runs are processes, never threads; and an assertion in
// the code under test ends its own process, not the tool.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "apps/lib/runs/child_process.h"
#include "apps/lib/runs/stderr_tap.h"
#include "sim/run.h"

namespace runs::inline lockstep_internal {

// What the tool needs to know of a run; travels between processes as one line of JSON.
struct RunReport {
  std::uint64_t seed = 0;
  sim::Outcome outcome;
  std::string second_digest;  // when asked to run twice: differs from outcome.digest in a broken build
  double cpu_seconds = 0;
  std::vector<std::uint64_t> hits = {};  // when asked for: what happened by chance (sim::Recording)
  bool is_plan_invalid = false;          // the run could not begin; its process has printed why
};

std::string to_json_line(const RunReport& report);
std::string to_worker_line(const RunReport& report);  // also has the events and features for a campaign
RunReport from_json_line(const std::string& line);
// The report of a run whose process has crashed or hung.
RunReport report_of_failed(const ChildProcess& child, std::uint64_t seed);

// The first run in a process initialises libraries that read the clock or a file once; this gets it over with.
// It does nothing if that run crashes or hangs in a child.
void warm_up(const sim::Scenario& scenario, double hang_seconds);

// In this process, between the preload library's marks when it is there.
RunReport run_here(const sim::Scenario& scenario, const sim::Plan& plan, bool twice, std::uint64_t* turn_begun);

enum class Hits : bool { dropped, kept };
struct IsolatedOptions {
  double hang_seconds = kHangSeconds;
  Hits hits = Hits::dropped;
  base::Duration until = {};  // a run that comes this far ends there, unjudged; 0: at its end
  Stderr errors = Stderr::forwarded;
};
// In a child. A child that died or hung makes a report with such a verdict.
RunReport run_isolated(const sim::Scenario& scenario, const sim::Plan& plan, const IsolatedOptions& options = {});
// Of this process and the children that it has waited for.
double cpu_seconds_spent();

// What a batch does after a report.
enum class Next : std::uint8_t {
  go_on,
  finish,  // it starts no further run, and reports those that have started
  stop,    // it kills those
};

class ReportListener {
 public:
  virtual Next on_report(const RunReport& report) = 0;

 protected:
  ~ReportListener() = default;
};

struct BatchOptions {
  std::uint64_t first_seed = 1;
  std::uint64_t last_seed = 1;  // inclusive
  unsigned jobs = 1;
  bool twice = false;
  double seconds_max = 0;  // of wall time, until it finishes; 0: no limit
  double hang_seconds = kHangSeconds;
};

// Every seed of the range over `jobs` processes; reports come in no particular order.
void run_batch(const sim::Scenario& scenario, const BatchOptions& options, ReportListener& listener);

}  // namespace runs
