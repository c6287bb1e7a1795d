// The command `campaign`: reads its flags, decides whether it begins or continues a shard, and prints the result.
#include <fcntl.h>
#include <sched.h>
#include <sys/file.h>
#include <sys/random.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <fstream>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "apps/lib/runs/arguments.h"
#include "apps/lib/runs/campaign/commands.h"
#include "apps/lib/runs/campaign/directory.h"
#include "apps/lib/runs/campaign/merged.h"
#include "apps/lib/runs/campaign/shard.h"
#include "apps/lib/runs/campaign/summary.h"
#include "apps/lib/runs/commands.h"
#include "core/base/format.h"
#include "core/base/hash.h"
#include "core/base/number.h"
#include "core/base/text.h"

namespace runs::campaign::inline lockstep_internal {

namespace {

struct CampaignArguments {
  ShardOptions options;
  std::optional<std::uint64_t> seed;
  std::uint64_t shard = 0;
  std::uint64_t shards = 1;
};

// `90`, `90s`, `15m` or `4h`.
bool parse_seconds(std::string_view text, double& seconds) {
  const double unit = text.ends_with('h') ? 3600 : text.ends_with('m') ? 60 : 1;
  if (unit > 1 || text.ends_with('s')) text.remove_suffix(1);
  const auto number = base::parse_number<std::uint64_t>(text);
  if (!number) return false;
  seconds = unit * static_cast<double>(*number);
  return true;
}

bool parse_shard(std::string_view text, CampaignArguments& out) {
  const std::size_t slash = text.find('/');
  if (slash == std::string_view::npos) return false;
  const auto shard = base::parse_number<std::uint64_t>(text.substr(0, slash));
  const auto shards = base::parse_number<std::uint64_t>(text.substr(slash + 1));
  if (!shard || !shards || *shard >= *shards || *shards > kShardsMax) return false;
  out.shard = *shard;
  out.shards = *shards;
  return true;
}

unsigned available_cores() {
  cpu_set_t cores;
  return sched_getaffinity(0, sizeof cores, &cores) == 0 ? static_cast<unsigned>(std::max(CPU_COUNT(&cores), 1)) : 1;
}

base::Status take_campaign_flag(const Program& program, const Flags::Value& value, CampaignArguments& out) {
  ShardOptions& options = out.options;
  const std::string& key = value.name;
  double* const seconds = key == "time-limit"     ? &options.budget.wall_seconds
                          : key == "cpu-limit"    ? &options.budget.cpu_seconds
                          : key == "shrink-limit" ? &options.shrink_cpu_seconds
                          : key == "hang-limit"   ? &options.hang_seconds
                                                  : nullptr;
  if (seconds != nullptr && !parse_seconds(value.text, *seconds)) return bad_value(value, "a time such as 90s, 15m or 4h");
  if (key == "runs" || key == "seed") {
    const auto number = base::parse_number<std::uint64_t>(value.text);
    if (!number) return bad_value(value, "a number");
    if (key == "runs") options.budget.runs = *number;
    else out.seed = number;
  }
  if (key == "jobs" && !parse_jobs(value.text, options.jobs)) return bad_value(value, "a number from 1 to 256");
  if (key == "shard" && !parse_shard(value.text, out)) return bad_value(value, "I/N with I from 0 to N-1, such as 0/8");
  if (key == "replay") {
    std::error_code ignored;
    if (!std::filesystem::exists(value.text, ignored)) return bad_value(value, "a trace or a directory that exists");
    options.earlier.emplace_back(value.text);
  }
  if (key == "scenario") {
    if (value.text.empty()) return bad_value(value, "the names of scenarios");
    for (const std::string_view name : base::split(value.text, ',')) {
      const sim::Scenario* const scenario = &scenario_named(program, std::string(name));
      if (!std::ranges::contains(options.scenarios, scenario)) options.scenarios.push_back(scenario);
    }
  }
  return {};
}

base::Result<CampaignArguments> read_campaign_arguments(const Program& program, const Flags& flags) {
  CampaignArguments out;
  ShardOptions& options = out.options;
  options.jobs = available_cores();
  for (const Flags::Value& value : flags.values()) {
    if (const base::Status taken = take_campaign_flag(program, value, out); !taken) return base::fail(taken.error());
  }
  if (flags.words().size() != 1 || flags.words().front().empty()) return usage_error("name one directory for the results");
  options.root = flags.words().front();
  const Budget& budget = options.budget;
  if (budget.wall_seconds == 0 && budget.cpu_seconds == 0 && budget.runs == 0)
    return usage_error("give the campaign a budget, such as --time-limit 10m");
  if (out.shards > 1 && !out.seed) return usage_error("--shard needs --seed, with the same new number for all shards of the campaign");
  if (!flags.is_given("scenario")) {
    for (const std::unique_ptr<sim::Scenario>& scenario : program.scenarios) options.scenarios.push_back(scenario.get());
  }
  return out;
}

// A build's description does not change with the service's code, but its file does.
std::string hash_of_executable() {
  std::ifstream file("/proc/self/exe", std::ios::binary);
  std::vector<char> chunk(std::size_t{1} << 20U);
  std::uint64_t hash = 0;
  while (file.read(chunk.data(), static_cast<std::streamsize>(chunk.size())).gcount() > 0) {
    hash = base::hash64({chunk.data(), static_cast<std::size_t>(file.gcount())}, hash);
  }
  return std::to_string(hash);
}

std::uint64_t unix_seconds() {
  return static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch() / std::chrono::seconds(1));
}

// The seed of the newest campaign of one shard that this executable has left unfinished, or else a new seed.
std::uint64_t choose_seed(const std::filesystem::path& root, const std::string& executable) {
  std::optional<Results> newest;
  for (const std::filesystem::path& file : files_ending_with(root, kResultsFile)) {
    const base::Result<Results> results = read_results(file);
    if (!results || results->is_complete || results->shards != 1 || results->executable != executable) continue;
    if (!newest || results->started_at > newest->started_at) newest = *results;
  }
  if (newest) return newest->seed;
  std::uint32_t seed = 0;
  if (getrandom(&seed, sizeof seed, 0) != sizeof seed) return unix_seconds();
  return seed;
}

// The lock lasts until the process ends. A file system without locks is not an error.
base::Status lock_shard(const std::filesystem::path& directory) {
  std::error_code ignored;  // the first write reports a directory that cannot be made
  std::filesystem::create_directories(directory, ignored);
  const int fd = open((directory / "lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0666);
  // Unlike flock(), this kind of lock is not inherited by the children, which outlive a killed parent by a moment.
  if (fd < 0 || lockf(fd, F_TLOCK, 0) == 0 || (errno != EAGAIN && errno != EACCES)) return {};
  return base::fail(base::Code::unavailable,
                    "another process is running " + directory.string() + "; wait for it, or choose another --shard or --seed");
}

base::Result<Results> begin_or_continue(const Program& program, const CampaignArguments& arguments) {
  Results fresh;
  fresh.program = program.name;
  fresh.build = program.build;
  fresh.executable = hash_of_executable();
  fresh.seed = arguments.seed ? *arguments.seed : choose_seed(arguments.options.root, fresh.executable);
  fresh.shard = arguments.shard;
  fresh.shards = arguments.shards;
  fresh.started_at = unix_seconds();

  const std::filesystem::path directory = shard_directory(arguments.options.root, fresh);
  if (const base::Status locked = lock_shard(directory); !locked) return base::fail(locked.error());
  std::error_code ignored;
  if (!std::filesystem::exists(directory / kResultsFile, ignored)) return fresh;
  base::Result<Results> saved = read_results(directory / kResultsFile);
  if (!saved) return base::fail(saved.error().code, saved.error().detail + "; delete it to begin this shard again");
  if (shard_directory(arguments.options.root, *saved) != directory)
    return base::fail(base::Code::damaged, directory.string() + " has the results of another shard; move them away");
  if (saved->executable != fresh.executable) {
    return base::fail(base::Code::unavailable, directory.string() + " was begun by another build of " + program.name +
                                                   "; choose another --seed, and the new campaign replays its failures");
  }
  return saved;
}

base::Result<int> run_campaign(const Program& program, const Flags& flags) {
  const base::Result<CampaignArguments> arguments = read_campaign_arguments(program, flags);
  if (!arguments) return base::fail(arguments.error());
  base::Result<Results> results = begin_or_continue(program, *arguments);
  if (!results) return base::fail(results.error());
  const std::filesystem::path directory = shard_directory(arguments->options.root, *results);
  const std::string earlier_work = results->runs() == 0 ? "" : ", continuing after " + count_text(results->runs(), "run");
  base::println(stderr, "{}: {}{}", directory.string(), count_text(arguments->options.jobs, "job"), earlier_work);

  if (const base::Status ran = run_shard(program, arguments->options, *results); !ran) return base::fail(ran.error());

  // The shard's own page shows it as a campaign by itself.
  ShardResults alone{directory, *results};
  alone.results.shard = 0;
  Merged merged = merge({alone}, results->seed, 1);
  if (const base::Status written = write_merged(merged, directory); !written) return base::fail(written.error());
  base::print("{}", summary_text(merged, directory));
  return merged.has_passed() ? 0 : 1;
}

}  // namespace

Command campaign_command(const Program& program) {
  return {
      .name = "campaign",
      .arguments = "DIR --time-limit TIME",
      .summary = "search all scenarios for bugs, for minutes or hours",
      .description =
          "Replays the failures of earlier campaigns in DIR. Then it runs all scenarios and strategies with fresh seeds until its budget "
          "is used. It groups failures by cause, shrinks one trace of each group, and writes an HTML page.\n"
          "It saves its results as it goes; after a kill, the same command continues. A TIME is a number of seconds, or has the unit s, "
          "m or h. To use several machines, give each a --shard and all the same --seed, and then run `merge`.",
      .flags = {{"time-limit", "TIME", "start no further run after this wall-clock time"},
                {"cpu-limit", "TIME", "start no further run when the runs together have used this CPU time"},
                {"runs", "N", "start at most this many runs"},
                {"jobs", "N", "number of simulations to run in parallel; by default one for each core"},
                {"seed", "N", "number that identifies the campaign, and from which all its seeds follow; by default a random one"},
                {"shard", "I/N", "run part I of N of the campaign, counted from 0", "0/1"},
                {"scenario", "NAME,...", "run only these scenarios"},
                {"replay", "PATH", "also replay this trace, or the traces below this directory; may be repeated"},
                {"shrink-limit", "TIME", "CPU time for shrinking the trace of one finding; 0 means no limit", "60"},
                kHangLimitFlag},
      .example = "campaign results --time-limit 10m",
      .exit_codes = "0 no run failed; 1 a run failed or hung, or no run was completed; 2 invalid command line, or DIR cannot be used.",
      .run = [&program](const Flags& flags) { return run_campaign(program, flags); }};
}

}  // namespace runs::campaign
