#include "apps/lib/runs/campaign/directory.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <sstream>
#include <system_error>

namespace runs::campaign::inline lockstep_internal {

namespace fs = std::filesystem;

fs::path campaign_directory(const fs::path& root, std::uint64_t seed) { return root / ("campaign-" + std::to_string(seed)); }

fs::path shard_directory(const fs::path& root, const Results& results) {
  return campaign_directory(root, results.seed) / ("shard-" + std::to_string(results.shard) + "-of-" + std::to_string(results.shards));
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
  std::sort(files.begin(), files.end());
  return files;
}

base::Status replace_file(const fs::path& path, std::string_view bytes) {
  std::error_code error;
  fs::create_directories(path.parent_path(), error);
  if (error) return base::fail(base::Code::io, "cannot create the directory " + path.parent_path().string() + ": " + error.message());
  const std::string part = path.string() + ".part";
  if (std::FILE* const file = std::fopen(part.c_str(), "we")) {
    const bool is_durable =
        std::fwrite(bytes.data(), 1, bytes.size(), file) == bytes.size() && std::fflush(file) == 0 && fsync(fileno(file)) == 0;
    if (std::fclose(file) == 0 && is_durable && std::rename(part.c_str(), path.c_str()) == 0) return {};
  }
  const std::string reason = std::strerror(errno);
  return base::fail(base::Code::io, "cannot write " + path.string() + ": " + reason);
}

base::Result<Results> read_results(const fs::path& file) {
  const std::ifstream stream(file, std::ios::binary);
  if (!stream) return base::fail(base::Code::io, file.string() + " cannot be read: " + std::strerror(errno));
  std::stringstream text;
  text << stream.rdbuf();
  base::Result<Results> results = decode_results(text.str());
  if (!results) return base::fail(base::Code::damaged, file.string() + " cannot be used: " + results.error().detail);
  return results;
}

}  // namespace runs::campaign
