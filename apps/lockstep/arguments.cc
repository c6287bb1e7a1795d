#include "apps/lockstep/arguments.h"

#include <cmath>
#include <string_view>

#include "apps/lockstep/bench/options.h"
#include "apps/lockstep/client/client_flags.h"
#include "apps/lockstep/commands.h"
#include "core/base/number.h"
#include "core/base/text.h"

namespace lockstep {

namespace {

using runs::bad_value;
using runs::usage_error;

// host:port,host:port
bool parse_endpoints(std::string_view text, bool wants_tls, std::vector<io::Address>& out) {
  for (const std::string_view endpoint : base::split(text, ',')) {
    const std::optional<io::Address> address = parse_address(endpoint, wants_tls);
    if (!address) return false;
    out.push_back(*address);
  }
  return !text.empty();
}

template <typename Number>
base::Status take_count(const runs::Flags::Value& value, std::uint64_t most, Number& out) {
  const std::uint64_t number = base::parse_number<std::uint64_t>(value.text).value_or(0);
  if (number == 0 || number > most) {
    return bad_value(value, most == UINT64_MAX ? "a positive whole number" : "a number from 1 to " + std::to_string(most));
  }
  out = static_cast<Number>(number);
  return {};
}

base::Status take_drive_option(const runs::Flags::Value& value, bool wants_tls, DriveOptions& out) {
  const std::string& key = value.name;
  if (key == "clients") return take_count(value, 10000, out.clients);
  if (key == "keys") return take_count(value, 10000, out.load.keys);
  if (key == "endpoints" && !parse_endpoints(value.text, wants_tls, out.endpoints)) return bad_value(value, "HOST:PORT,HOST:PORT,...");
  if (key == "seconds" || key == "rate" || key == "timeout" || key == "settle") {
    const double amount = base::parse_number<double>(value.text).value_or(0);
    if (!std::isfinite(amount) || amount <= 0 || amount >= 1e9) return bad_value(value, "a positive number");
    if (key == "seconds") out.seconds = amount;
    else if (key == "rate") out.rate = amount;
    else (key == "timeout" ? out.request_timeout : out.settle_timeout) = std::chrono::duration_cast<base::Duration>(std::chrono::duration<double>(amount));
  }
  return value.text.empty() ? usage_error("--" + key + " must not be empty") : base::Status();
}

base::Status take_argument(const runs::Flags::Value& value, Arguments& out) {
  const std::string& key = value.name;
  if (key == "bases") return take_count(value, 1000, out.bases);
  if (key == "count") return take_count(value, 10'000, out.count);
  if (key == "cpu-limit") return take_count(value, UINT64_MAX, out.cpu_seconds_max);
  if (key == "jobs") return take_count(value, 256, out.jobs);
  if (key == "generate") return take_count(value, 100'000'000, out.generate);
  if ((key == "seed" || key == "seeds") && !runs::parse_seeds(value.text, out.seeds)) return bad_value(value, "a number or a range such as 1..200");
  return {};
}

base::Result<Arguments> read_arguments(const runs::Flags& flags) {
  Arguments out;
  for (const runs::Flags::Value& value : flags.values()) {
    if (const base::Status taken = take_argument(value, out); !taken) return base::fail(taken.error());
  }
  out.output = flags.text("output");
  out.source = flags.text("source");
  out.work = flags.text("work");
  out.without_fault = flags.has("without-fault");
  out.guided = flags.has("guided");
  out.until_oracle = flags.has("until-oracle");
  out.only_traces = flags.has("only-traces");
  out.json = flags.has("json");
  for (const std::string& word : flags.words()) {
    for (const std::string_view name : base::split_nonempty(word, ',')) out.files.emplace_back(name);
  }
  return out;
}

template <int (*Run)(const Arguments&)>
base::Result<int> with_arguments(const runs::Flags& flags) {
  const base::Result<Arguments> arguments = read_arguments(flags);
  if (!arguments) return base::fail(arguments.error());
  return Run(*arguments);
}

template <int (*Run)(const Arguments&)>
base::Result<int> run_in_work_directory(const runs::Flags& flags) {
  if (flags.text("work").empty()) return usage_error("name a directory for the build with --work");
  return with_arguments<Run>(flags);
}

base::Result<int> check_with(const runs::Flags& flags) {
  const base::Result<Arguments> arguments = read_arguments(flags);
  if (!arguments) return base::fail(arguments.error());
  if ((arguments->files.size() == 1) == (arguments->generate > 0)) return usage_error("give either one history file or --generate OPERATIONS");
  if (arguments->generate == 0 && !arguments->output.empty()) return usage_error("-o requires --generate");
  return run_check(*arguments);
}

base::Result<int> drive_with(const runs::Flags& flags) {
  const base::Result<Arguments> arguments = read_arguments(flags);
  if (!arguments) return base::fail(arguments.error());
  if (!arguments->files.empty()) return usage_error("unexpected argument `" + arguments->files[0] + "`");
  DriveOptions out;
  out.tls.trusted_ca_file = flags.text("cacert");
  out.tls.own.certificate_file = flags.text("cert");
  out.tls.own.key_file = flags.text("key");
  for (const runs::Flags::Value& value : flags.values()) {
    if (const base::Status taken = take_drive_option(value, has_tls_files(out.tls), out); !taken) return base::fail(taken.error());
  }
  if (out.endpoints.empty()) return usage_error("name the members with --endpoints HOST:PORT,...");
  if (arguments->output.empty()) return usage_error("name a file for the history with -o");
  if (out.tls.own.certificate_file.empty() != out.tls.own.key_file.empty()) return usage_error("--cert and --key must be given together");
  const std::optional<User> user = parse_user(flags.text("user"), flags.text("password"));
  if (!user) return usage_error(std::string(kIncompleteUser));
  out.user = *user;
  out.load.seed = arguments->seeds.first;
  out.output = arguments->output;
  out.json = arguments->json;
  return run_drive(out);
}

constexpr runs::Flag kSourceFlag{"source", "DIR", "root of the Lockstep source tree", "."};
constexpr runs::Flag kWorkFlag{"work", "DIR", "directory for a copy of the source tree, its build and the results"};

}  // namespace

runs::Command bugs_command() {
  return {"bugs", "[NAME...] --work DIR", "check that the simulator finds the planted bugs",
          "Builds a copy of the source tree with the named patches of sim/bugs (or all of them), each behind a switch. It checks that "
          "the bugs' regression traces fail. Then it searches with all bugs switched on, and repeats each failing run with fewer of them "
          "to find the guilty one. It prints the bugs found against CPU time, and the failures per CPU-hour of the hard ones.\n"
          "With --until-oracle or --without-fault it searches for one bug after the other.",
          {kSourceFlag,
           kWorkFlag,
           {"seeds", "A..B", "seeds to search, or only the first of them; a search for one bug after the other then uses 200", "1"},
           {"bases", "N", "search N times for each bug, with disjoint seed ranges instead of --seeds; an interrupted run resumes"},
           {"cpu-limit", "SECONDS", "CPU time limit of the runs in which a bug is switched on", "300"},
           {"jobs", "N", "number of simulations to run in parallel", "1"},
           {"without-fault", "", "disable the kind of fault that each bug needs, and expect that the bug is not found"},
           {"until-oracle", "", "use only the simulator, and search until the oracle that the patch names fails"},
           {"guided", "", "use only the sweep"},
           {"only-traces", "", "only check the regression traces"},
           runs::kJsonFlag},
          "bugs --work /tmp/bugs --jobs 4",
          "0 every search found its bug (with --without-fault: none did); 1 otherwise; 2 invalid command line, or the copy cannot be prepared.",
          run_in_work_directory<run_bugs>};
}

runs::Command mutate_command() {
  return {"mutate", "[PATH...] --work DIR", "run mutation tests",
          "Generates mutants (small random changes) of the source files under each PATH, by default core and storage, and reports "
          "whether the deterministic search or a unit test detects each one, or why the search missed it. An interrupted run resumes.",
          {kSourceFlag,
           kWorkFlag,
           {"count", "N", "number of mutants", "100"},
           {"seed", "N", "seed that selects the mutants and the simulations", "1"},
           {"cpu-limit", "SECONDS", "CPU time limit of the search for one mutant", "60"},
           {"jobs", "N", "number of mutants to test in parallel", "1"},
           runs::kJsonFlag},
          "mutate core/raft --work /tmp/mutants --count 20",
          "0 every mutant was detected; 1 a mutant survived; 2 invalid command line, or the copy does not build.",
          run_in_work_directory<run_mutate>};
}

runs::Command faults_command() {
  return {"faults", "[SUMMARY...]", "check or regenerate the table of faults",
          "Checks the table in docs/internals/data/faults.md against the simulator's fault kinds and the planted bugs. Given files with the "
          "output of `lockstep sim --json`, it first rewrites the table from them.",
          {kSourceFlag},
          "faults --source .",
          "0 the table is correct; 1 the table is outdated; 2 invalid command line or file.",
          with_arguments<run_faults>};
}

runs::Command check_command() {
  return {"check", "[HISTORY]", "check a history for strict serializability",
          "Checks whether a history that `lockstep drive` recorded is strictly serializable.",
          {{"generate", "OPERATIONS", "check a synthetic history of this length instead of a file, to measure the checker"},
           {"seed", "N", "seed of the synthetic history", "1"},
           {"output", "FILE", "write the synthetic history to this file", "", 'o'},
           runs::kJsonFlag},
          "check history.jsonl",
          "0 the history is strictly serializable; 1 it is not; 2 invalid command line or file.",
          check_with};
}

runs::Command drive_command() {
  return {"drive", "--endpoints HOST:PORT,... -o FILE", "record and check a history of concurrent clients",
          "Runs concurrent clients against a lockstepd or etcd cluster, records their requests and responses, and checks that this "
          "history is strictly serializable. The clients write keys, so use a cluster that serves nothing else.",
          {{"endpoints", "HOST:PORT,...", "client endpoints of the members"},
           {"output", "FILE", "file for the history", "", 'o'},
           {"clients", "N", "number of concurrent clients", "16"},
           {"seconds", "SECONDS", "how long the clients run", "10"},
           {"rate", "N", "operations per second of all clients together (default: no limit)"},
           {"seed", "N", "seed of the workload", "1"},
           {"keys", "N", "number of distinct keys", "24"},
           {"timeout", "SECONDS", "timeout of one request", "2"},
           {"settle", "SECONDS", "how long to wait for the cluster to respond after the clients have finished", "60"},
           kCaFlag, kCertFlag, kKeyFlag, kUserFlag, kPasswordFlag, runs::kJsonFlag},
          "drive --endpoints 127.0.0.1:2379 --seconds 30 -o history.jsonl",
          "0 the history is strictly serializable; 1 it is not; 2 invalid command line, or the history could not be recorded.",
          drive_with};
}

}  // namespace lockstep
