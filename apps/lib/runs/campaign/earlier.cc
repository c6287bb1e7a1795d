#include "apps/lib/runs/campaign/earlier.h"

#include <algorithm>
#include <set>
#include <system_error>

#include "apps/lib/runs/campaign/directory.h"
#include "apps/lib/runs/commands.h"
#include "core/base/hash.h"

namespace runs::campaign::inline lockstep_internal {

namespace {

bool is_below(const std::filesystem::path& file, const std::filesystem::path& directory) {
  std::error_code ignored;
  const std::string prefix = (std::filesystem::weakly_canonical(directory, ignored) / "").string();
  return std::filesystem::weakly_canonical(file, ignored).string().starts_with(prefix);
}

}  // namespace

std::vector<std::unique_ptr<EarlierTrace>> earlier_traces(const Program& program, const std::vector<std::filesystem::path>& paths,
                                                          const std::filesystem::path& own) {
  std::vector<std::filesystem::path> files;
  for (const std::filesystem::path& path : paths) {
    // A file that the user names may have any name.
    std::error_code ignored;
    if (std::filesystem::is_regular_file(path, ignored)) files.push_back(path);
    else std::ranges::copy(files_ending_with(path, kTraceSuffix), std::back_inserter(files));
  }
  std::erase_if(files, [&own](const std::filesystem::path& file) { return is_below(file, own); });
  std::stable_partition(files.begin(), files.end(), [](const auto& file) { return file.native().ends_with(kSmallTraceSuffix); });

  std::vector<std::unique_ptr<EarlierTrace>> traces;
  std::set<base::Hash128> plans;
  for (const std::filesystem::path& file : files) {
    base::Result<sim::Trace> trace = read_trace(file.string());
    if (!trace) {
      traces.push_back(std::make_unique<EarlierTrace>(file.string(), sim::Trace{}, nullptr));
    } else if (plans.insert(base::hash128(sim::encode({trace->plan, {}, {}, {}}))).second) {
      const sim::Scenario* const scenario = find_scenario(program, trace->plan.scenario);
      traces.push_back(std::make_unique<EarlierTrace>(file.string(), std::move(*trace), scenario));
    }
  }
  return traces;
}

}  // namespace runs::campaign
