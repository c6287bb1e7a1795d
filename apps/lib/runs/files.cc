#include <cstdio>
#include <cstdlib>

#include "apps/lib/runs/commands.h"
#include "io/real/whole_file.h"

namespace runs::inline lockstep_internal {

base::Result<sim::Trace> read_trace(const std::string& path) {
  const base::Result<std::string> text = io::real::read_file(path);
  if (!text) return base::fail(text.error());
  base::Result<sim::Trace> trace = sim::decode_trace(*text);
  if (!trace) return base::fail(trace.error().code, path + ": " + trace.error().detail);
  return trace;
}

// A service's simulator describes its build as `SERVICE on lockstep VERSION`.
base::Result<sim::Trace> read_own_trace(const Program& program, const std::string& path) {
  const auto service_of = [](const std::string& build) {
    const std::size_t end = build.find(" on lockstep ");
    return end == std::string::npos ? std::string() : build.substr(0, end);
  };
  base::Result<sim::Trace> trace = read_trace(path);
  if (!trace) return trace;
  const std::string service = service_of(trace->build);
  if (service == service_of(program.build) || (service.empty() && !trace->build.starts_with("lockstep "))) return trace;
  return base::fail(base::Code::invalid, path + (service.empty() ? ": this is no trace of a service; pass it to `lockstep`"
                                                                 : ": this is a trace of " + service + "; pass it to that service's simulator"));
}

int refuse(const Program& program, const base::Error& error) {
  std::fprintf(stderr, "%s: %s\n", program.name.c_str(), error.detail.c_str());
  return 2;
}

const sim::Scenario* find_scenario(const Program& program, std::string_view name) {
  for (const std::unique_ptr<sim::Scenario>& scenario : program.scenarios) {
    if (scenario->name() == name) return scenario.get();
  }
  return nullptr;
}

const sim::Scenario& scenario_named(const Program& program, const std::string& name) {
  if (const sim::Scenario* const found = find_scenario(program, name)) return *found;
  std::string names;
  for (const std::unique_ptr<sim::Scenario>& scenario : program.scenarios) {
    names += (names.empty() ? "" : ", ") + std::string(scenario->name());
  }
  std::fprintf(stderr, "%s: unknown scenario `%s`; the scenarios are %s\n", program.name.c_str(), name.c_str(), names.c_str());
  std::exit(2);
}

}  // namespace runs
