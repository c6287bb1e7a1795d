#include "core/node/lineage/record.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "core/base/number.h"
#include "core/base/text.h"

namespace node::inline lockstep_internal {

namespace {

constexpr std::string_view kNewFile = "new-";
constexpr std::string_view kPublishedFile = "published";
constexpr std::string_view kIdFile = "id-";
constexpr std::string_view kSupersededFile = "superseded";
constexpr std::string_view kForcedFile = "forced";

std::string lineage_path(const std::string& name) { return std::string(kLineageDirectory) + "/" + name; }

std::optional<std::uint64_t> number_after(std::string_view prefix, std::string_view name) {
  if (!name.starts_with(prefix)) return std::nullopt;
  name.remove_prefix(prefix.size());
  const std::optional<std::uint64_t> number = base::parse_number<std::uint64_t>(name, 16);
  return number && base::hex(*number) == name ? number : std::nullopt;
}

bool is_lineage_file(std::string_view name) {
  return name == kPublishedFile || name == kSupersededFile || name == kForcedFile || number_after(kNewFile, name) ||
         number_after(kIdFile, name);
}

std::vector<std::string> lineage_files_of(const LineageRecord& record) {
  std::vector<std::string> names;
  if (record.id != 0) names.push_back(std::string(kIdFile) + base::hex(record.id));
  if (record.stage == LineageRecord::Stage::is_new || record.origin != 0) names.push_back(std::string(kNewFile) + base::hex(record.origin));
  if (record.stage == LineageRecord::Stage::published) names.emplace_back(kPublishedFile);
  if (record.is_superseded) names.emplace_back(kSupersededFile);
  if (record.is_forced) names.emplace_back(kForcedFile);
  return names;
}

base::Result<std::vector<std::string>> list_lineage_files(io::Disk& disk) {
  const base::Result<bool> exists = disk.exists(kLineageDirectory);
  if (!exists) return base::fail(exists.error());
  if (!*exists) return std::vector<std::string>();
  base::Result<std::vector<std::string>> names = disk.list(kLineageDirectory);
  if (names) std::erase_if(*names, [](const std::string& name) { return !is_lineage_file(name); });
  return names;
}

base::Status sync_lineage_files(io::Disk& disk) {
  if (base::Status synced = disk.sync_directory(kLineageDirectory); !synced) return synced;
  return disk.sync_directory("");
}

base::Status create_lineage_files(io::Disk& disk, const std::vector<std::string>& names) {
  if (names.empty()) return {};
  if (base::Status created = disk.create_directory(kLineageDirectory); !created) return created;
  for (const std::string& name : names) {
    if (const auto file = disk.open_page_file(lineage_path(name), io::Open::create); !file) return base::fail(file.error());
  }
  return sync_lineage_files(disk);
}

}  // namespace

base::Result<LineageRecord> read_lineage(io::Disk& disk) {
  const base::Result<std::vector<std::string>> names = list_lineage_files(disk);
  if (!names) return base::fail(names.error());
  LineageRecord record;
  if (names->empty()) return record;
  // The process that created a name may have been killed before it synced the directory.
  if (base::Status synced = sync_lineage_files(disk); !synced) return base::fail(synced.error());
  for (const std::string& name : *names) {
    if (const std::optional<std::uint64_t> origin = number_after(kNewFile, name)) {
      record.stage = LineageRecord::Stage::is_new;
      record.origin = *origin;
    }
    record.id = number_after(kIdFile, name).value_or(record.id);
    record.is_superseded = record.is_superseded || name == kSupersededFile;
    record.is_forced = record.is_forced || name == kForcedFile;
  }
  if (std::find(names->begin(), names->end(), kPublishedFile) != names->end()) record.stage = LineageRecord::Stage::published;
  return record;
}

base::Status write_lineage(io::Disk& disk, const LineageRecord& record) {
  const std::vector<std::string> wanted = lineage_files_of(record);
  if (base::Status created = create_lineage_files(disk, wanted); !created) return created;
  const base::Result<std::vector<std::string>> names = list_lineage_files(disk);
  if (!names) return base::fail(names.error());
  bool has_removed = false;
  for (const std::string& name : *names) {
    if (std::ranges::contains(wanted, name)) continue;
    if (base::Status removed = disk.remove(lineage_path(name)); !removed) return removed;
    has_removed = true;
  }
  return has_removed ? disk.sync_directory(kLineageDirectory) : base::Status();
}

}  // namespace node
