#include "apps/lib/flight/recording_directory.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "io/real/log_line.h"

namespace flight::inline lockstep_internal {

namespace {

constexpr const char* kDeletedSuffix = ".deleted-recording";
constexpr const char* kUnfinishedCopy = "/ended.unfinished";  // earlier releases may have left one

std::string archive_name(const Recording& recording) {
  std::string name = io::real::timestamp_text(recording.head.began);
  std::erase_if(name, [](char letter) { return letter == ':' || letter == '-'; });
  return name;
}

std::vector<std::string> paths_on(const std::string& shelf) {
  std::vector<std::string> paths;
  std::error_code error;
  for (std::filesystem::directory_iterator at(shelf, error), end; !error && at != end; at.increment(error)) paths.push_back(at->path());
  return paths;
}

}  // namespace

bool has_ended_badly(const Recording& recording) {
  const EndKind kind = recording.end.kind;
  return kind == EndKind::none || kind == EndKind::failed || kind == EndKind::crashed || kind == EndKind::aborted;
}

std::vector<Recording> recordings_on(const std::string& shelf) {
  std::vector<Recording> all;
  for (const std::string& path : paths_on(shelf)) {
    if (base::Result<Recording> one = open_recording(path); one && !path.ends_with(kDeletedSuffix)) all.push_back(std::move(*one));
  }
  std::sort(all.begin(), all.end(), [](const Recording& a, const Recording& b) { return a.head.began < b.head.began; });
  return all;
}

std::vector<Recording> archives_on(const std::string& shelf) {
  std::vector<Recording> all = recordings_on(shelf);
  std::erase_if(all, [](const Recording& one) { return std::filesystem::path(one.path).filename() != archive_name(one); });
  return all;
}

void remove_recording(const std::string& path) {
  const std::string renamed = path + kDeletedSuffix;
  remove_tree(std::rename(path.c_str(), renamed.c_str()) == 0 ? renamed : path);
}

base::Result<std::optional<Recording>> archive_current(const std::string& shelf, bool is_renewal) {
  const std::string current = shelf + kCurrent;
  base::Result<Recording> recording = open_recording(current);
  if (recording && recording->is_in_use) {
    return base::fail(base::Code::unavailable, "another member is recording in " + shelf + "; give each its own --flight-recorder-dir");
  }
  for (const std::string& path : paths_on(shelf)) {
    if (path.ends_with(kDeletedSuffix) || path.ends_with(kUnfinishedCopy)) remove_tree(path);
  }
  if (recording && recording->tape_bytes > 0 && (is_renewal || has_ended_badly(*recording))) {
    recording->path = shelf + "/" + archive_name(*recording);
    if (std::rename(current.c_str(), recording->path.c_str()) != 0) return system_failure("rename " + current);
    return std::optional(std::move(*recording));
  }
  if (is_recording(current)) remove_recording(current);
  else ::rmdir(current.c_str());  // succeeds only for an empty directory; anything else is not ours
  return std::nullopt;
}

}  // namespace flight
