#include "core/service/crash/record.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <string>
#include <vector>

#include "core/base/hash.h"
#include "core/base/number.h"
#include "core/base/text.h"

namespace service::inline lockstep_internal {

namespace {

constexpr std::string_view kRecordPrefix = "1";  // the format
constexpr std::size_t kRecordNumbers = 6;

}  // namespace

std::uint64_t request_hash(std::string_view caller, std::string_view request) { return base::hash64(request, base::hash64(caller)) | 1U; }

std::array<char, 128> path_of(const CrashRecord& record) {
  std::array<char, 128> path{};
  static_assert(kCrashesDirectory.size() + 1 + kRecordPrefix.size() + kRecordNumbers * 17 < sizeof path);
  char* end = std::copy_n(kCrashesDirectory.data(), kCrashesDirectory.size(), path.data());
  *end++ = '/';
  end = std::copy_n(kRecordPrefix.data(), kRecordPrefix.size(), end);
  for (const std::uint64_t number :
       {record.entry.value(), record.request_id, record.step, record.never_completed_from.value(), record.build, record.handler}) {
    *end++ = '-';
    end = std::to_chars(end, end + 16, number, 16).ptr;
  }
  return path;
}

std::optional<CrashRecord> parse_crash_record(std::string_view name) {
  std::array<std::uint64_t, kRecordNumbers> numbers{};
  const std::vector<std::string_view> fields = base::split(name, '-');
  if (fields.size() != 1 + numbers.size()) return std::nullopt;
  for (std::size_t i = 0; i < numbers.size(); ++i) numbers[i] = base::parse_number<std::uint64_t>(fields[1 + i], 16).value_or(0);
  const CrashRecord record{base::LogIndex(numbers[0]), numbers[1], numbers[2], base::LogIndex(numbers[3]), numbers[4], numbers[5]};
  // Only the exact spelling is a record.
  return path_of(record).data() == std::string(kCrashesDirectory) + "/" + std::string(name) ? std::optional(record) : std::nullopt;
}

base::Result<std::vector<CrashRecord>> read_crash_records(io::Disk& disk) {
  std::vector<CrashRecord> records;
  const base::Result<bool> exists = disk.exists(kCrashesDirectory);
  if (!exists) return base::fail(exists.error());
  if (!*exists) return records;
  const base::Result<std::vector<std::string>> names = disk.list(kCrashesDirectory);
  if (!names) return base::fail(names.error());
  for (const std::string& name : *names) {
    if (const std::optional<CrashRecord> record = parse_crash_record(name)) records.push_back(*record);
  }
  // The last process may also have died between a removal and its sync.
  for (const std::string_view directory : {kCrashesDirectory, std::string_view()}) {
    if (base::Status synced = disk.sync_directory(directory); !synced) return base::fail(synced.error());
  }
  std::sort(records.begin(), records.end());
  return records;
}

base::Status write_crash_record(io::Disk& disk, const CrashRecord& record) {
  if (base::Status made = disk.create_directory(kCrashesDirectory); !made) return made;
  if (const auto file = disk.open_page_file(path_of(record).data(), io::Open::create); !file) return base::fail(file.error());
  return {};
}

base::Status remove_crash_record(io::Disk& disk, const CrashRecord& record) {
  base::Status removed = disk.remove(path_of(record).data());
  if (!removed && removed.error().code != base::Code::not_found) return removed;
  return disk.sync_directory(kCrashesDirectory);
}

}  // namespace service
