#include "apps/lib/runs/campaign/directory.h"

#include <algorithm>
#include <system_error>

#include "core/base/format.h"
#include "io/real/whole_file.h"

namespace runs::campaign::inline lockstep_internal {

namespace fs = std::filesystem;

fs::path campaign_directory(const fs::path& root, std::uint64_t seed) { return root / ("campaign-" + std::to_string(seed)); }

fs::path shard_directory(const fs::path& root, const Results& results) {
  return campaign_directory(root, results.seed) / (base::format("shard-{}-of-{}", results.shard, results.shards));
}

fs::path finding_file(const fs::path& directory, const std::string& id, std::string_view suffix) {
  return directory / "findings" / (id + std::string(suffix));
}

std::vector<fs::path> files_ending_with(const fs::path& root, std::string_view suffix) {
  std::vector<fs::path> files;
  std::error_code error;
  if (fs::is_regular_file(root, error) && root.native().ends_with(suffix)) return {root};
  fs::recursive_directory_iterator entry(root, fs::directory_options::skip_permission_denied, error);
  for (; !error && entry != fs::recursive_directory_iterator(); entry.increment(error)) {
    if (entry->path().native().ends_with(suffix)) files.push_back(entry->path());
  }
  std::ranges::sort(files);
  return files;
}

base::Status replace_file(const fs::path& path, std::string_view bytes) {
  std::error_code error;
  fs::create_directories(path.parent_path(), error);
  if (error) return base::fail(base::Code::io, "cannot create the directory " + path.parent_path().string() + ": " + error.message());
  return io::real::replace_file(path, bytes);
}

base::Result<Results> read_results(const fs::path& file) {
  const base::Result<std::string> text = io::real::read_file(file);
  if (!text) return base::fail(text.error());
  base::Result<Results> results = decode_results(*text);
  if (!results) return base::fail(base::Code::damaged, file.string() + " cannot be used: " + results.error().detail);
  return results;
}

}  // namespace runs::campaign
