// PROGRAM drive, and PROGRAM check.
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string>
#include <string_view>

#include "apps/lib/runs/arguments.h"
#include "apps/lib/simulation/commands.h"
#include "apps/lib/simulation/driver.h"
#include "apps/lib/simulation/history_check.h"
#include "core/base/format.h"
#include "core/base/number.h"
#include "core/base/text.h"
#include "sim/probes.h"
#include "sim/service/oracles/oracle.h"

namespace simulation::inline lockstep_internal {

namespace {

constexpr std::uint64_t kDriveClientsMax = 500;  // each has a connection

std::string result_json(const History& history, const CheckResult& result) {
  nlohmann::ordered_json all{{"verdict", to_text(result.verdict.kind)},    {"oracle", result.verdict.oracle},
                             {"message", result.verdict.message},          {"entries", result.entries},
                             {"earlier_entries", history.earlier_entries}, {"terms", result.terms},
                             {"calls", nlohmann::ordered_json::object()},  {"probes", nlohmann::ordered_json::object()}};
  for (const auto& [method, counts] : result.calls) {
    all["calls"][method] = {
        {"succeeded", counts.succeeded}, {"handler_errors", counts.handler_errors}, {"other_errors", counts.other_errors}};
  }
  for (const auto& [name, count] : result.probes) all["probes"][name.substr(sim::kProbePrefix.size())] = count;
  return all.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
}

std::string result_text(const History& history, const CheckResult& result) {
  std::ostringstream out;
  for (const auto& [method, counts] : result.calls) {
    out << method << ": " << counts.succeeded << " succeeded";
    for (const auto& [code, count] : counts.handler_errors) out << ", " << count << " " << code;
    for (const auto& [code, count] : counts.other_errors) out << ", " << count << " " << code << " (not from the handler)";
    out << "\n";
  }
  out << "log entries: " << result.entries << " (" << history.earlier_entries << " before the first call); leader terms: " << result.terms
      << "\n";
  const sim::Verdict& verdict = result.verdict;
  if (verdict.is_failure()) {
    out << "FAILED, " << verdict.oracle << ": " << verdict.message << "\n";
    out << "expected: " << sim::service::ServiceOracle::promise(verdict.oracle) << "\n";
    return out.str();
  }
  for (const auto& [name, count] : result.probes) {
    if (count == 0) out << "the run did not reach the probe \"" << name.substr(sim::kProbePrefix.size()) << "\"\n";
  }
  return out.str() + "the history passes all checks\n";
}

base::Result<int> check_and_print(const sim::service::Workload& workload, const base::Result<History>& history, const runs::Flags& flags) {
  if (!history) return base::fail(history.error());
  const base::Result<CheckResult> result = check_history(workload, *history);
  if (!result) return base::fail(result.error());
  base::print("{}", flags.has("json") ? result_json(*history, *result) : result_text(*history, *result));
  return result->verdict.is_failure() ? 1 : 0;
}

base::Status take_drive_flag(const runs::Flags::Value& value, DriveOptions& options, double& rate) {
  const std::string& text = value.text;
  if (value.name == "endpoints") {
    for (const std::string_view endpoint : base::split_nonempty(text, ',')) options.connection.endpoints.emplace_back(endpoint);
  } else if (value.name == "seed") {
    const auto seed = base::parse_number<std::uint64_t>(text);
    if (!seed) return runs::bad_value(value, "a whole number");
    options.seed = *seed;
  } else if (value.name == "clients") {
    const std::uint32_t count = base::parse_number<std::uint32_t>(text).value_or(0);
    if (count == 0 || count > kDriveClientsMax) {
      return runs::bad_value(value, "a number from 1 to " + std::to_string(kDriveClientsMax));
    }
    options.clients = count;
  } else if (value.name == "seconds" || value.name == "settle" || value.name == "rate") {
    const double amount = base::parse_number<double>(text).value_or(0);
    const bool is_valid = amount >= 0.001 && amount <= 1e6;
    if (!is_valid) return runs::bad_value(value, "a number from 0.001 to 1000000");
    if (value.name == "rate") rate = amount;
    else (value.name == "seconds" ? options.duration : options.settle_timeout) = base::Duration(static_cast<std::int64_t>(amount * 1e9));
  }
  return {};
}

base::Result<int> drive_with(const sim::service::Workload& workload, const runs::Flags& flags) {
  if (!flags.words().empty()) return runs::usage_error("unexpected argument `" + flags.words().front() + "`");
  DriveOptions options;
  double rate = 0;
  for (const runs::Flags::Value& value : flags.values()) {
    if (const base::Status taken = take_drive_flag(value, options, rate); !taken) return base::fail(taken.error());
  }
  if (rate > 0) options.call_interval = base::Duration(static_cast<std::int64_t>(1e9 * options.clients / rate));
  options.connection.ca_file = flags.text("cacert");
  options.connection.cert_file = flags.text("cert");
  options.connection.key_file = flags.text("key");
  options.output = flags.text("output");
  if (options.connection.endpoints.empty()) return runs::usage_error("name the members with --endpoints HOST:PORT,...");
  if (options.output.empty()) return runs::usage_error("name a file for the history with -o");
  return check_and_print(workload, drive(workload, options), flags);
}

}  // namespace

runs::Command drive_command(const sim::service::Workload& workload) {
  return {.name = "drive",
          .arguments = "--endpoints HOST:PORT,... -o FILE",
          .summary = "run the workload against real members, and check the history",
          .description =
              "Runs the workload's actions against a cluster, records the calls and the committed log, and checks them like a "
              "simulated run. Meanwhile you may kill, pause or disconnect members. Ctrl-C ends the clients early.\n"
              "The clients write, so use a new cluster that serves nothing else. Start its members with --enable-log-api.",
          .flags = {{"endpoints", "HOST:PORT,...",
                     "the members' data directories, or their client endpoints with an administrator's certificate"},
                    {"output", "FILE", "file for the history", "", 'o'},
                    {"clients", "N", "number of concurrent clients", "16"},
                    {"seconds", "SECONDS", "how long the clients run", "10"},
                    {"rate", "N", "calls per second of all clients together (default: no limit)"},
                    {"seed", "N", "seed of the workload", "1"},
                    {"settle", "SECONDS", "how long to wait for the cluster to respond after the clients have finished", "60"},
                    {"cacert", "FILE", "CA bundle (PEM) for server certificates; enables TLS (default: the system's CAs)"},
                    {"cert", "FILE", "client certificate (PEM); enables TLS and requires --key"},
                    {"key", "FILE", "private key (PEM) of the client certificate"},
                    runs::kJsonFlag},
          .example = "drive --endpoints data/m1,data/m2,data/m3 --seconds 30 -o history.jsonl",
          .exit_codes = "0 the history passes all checks; 1 it does not; 2 invalid command line, or the history could not be recorded.",
          .run = [&workload](const runs::Flags& flags) { return drive_with(workload, flags); }};
}

runs::Command check_command(const sim::service::Workload& workload) {
  const auto run = [&workload](const runs::Flags& flags) -> base::Result<int> {
    if (flags.words().size() != 1) return runs::usage_error("name one history file");
    return check_and_print(workload, read_history(workload.definition(), flags.words().front()), flags);
  };
  return {.name = "check",
          .arguments = "HISTORY",
          .summary = "check a recorded history again",
          .description = "Checks a history that `drive` recorded, with this program's service, model and predicates. It needs no cluster.",
          .flags = {runs::kJsonFlag},
          .example = "check history.jsonl",
          .exit_codes = "0 the history passes all checks; 1 it does not; 2 invalid command line or file.",
          .run = run};
}

}  // namespace simulation
