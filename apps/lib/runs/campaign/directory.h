// apps/lib/runs/campaign/directory.h: the files of campaigns (docs/formats/campaign.md).
//
// Each shard writes only below DIR/campaign-SEED/shard-I-of-N. So shards can share DIR, and their directories can be copied together.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/runs/campaign/results.h"
#include "core/base/result.h"

namespace runs::campaign::inline lockstep_internal {

inline constexpr std::string_view kResultsFile = "campaign.json";

// The files of a finding are findings/ID followed by one of these.
inline constexpr std::string_view kTraceSuffix = ".trace.json";
inline constexpr std::string_view kSmallTraceSuffix = ".small.trace.json";
inline constexpr std::string_view kReportSuffix = ".html";

std::filesystem::path campaign_directory(const std::filesystem::path& root, std::uint64_t seed);
std::filesystem::path shard_directory(const std::filesystem::path& root, const Results& results);
std::filesystem::path finding_file(const std::filesystem::path& directory, const std::string& id, std::string_view suffix);

// The files at or below `root` whose names end with `suffix`, sorted. Empty if there is no such directory.
std::vector<std::filesystem::path> files_ending_with(const std::filesystem::path& root, std::string_view suffix);
// Creates missing directories. After a kill or a power loss, the file has its old content or all of the new one.
base::Status replace_file(const std::filesystem::path& path, std::string_view bytes);
base::Result<Results> read_results(const std::filesystem::path& file);

}  // namespace runs::campaign
