#include "apps/flight/recording_directory.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "apps/flight/recording_writer.h"
#include "io/real/log_line.h"

namespace flight {

namespace {

constexpr std::size_t kSetAsideMax = 2;
constexpr std::int64_t kShortLifeNanoseconds = 60'000'000'000;
constexpr const char* kUnfinishedCopy = "/ended.unfinished";

bool has_ended_badly(const Recording& recording) {
  const EndKind kind = recording.end.kind;
  return recording.tape_bytes > 0 &&
         (kind == EndKind::none || kind == EndKind::failed || kind == EndKind::crashed || kind == EndKind::aborted);
}

std::string name_when_set_aside(const Recording& recording) {
  std::string name = io::real::timestamp_text(recording.head.began);
  std::erase_if(name, [](char letter) { return letter == ':' || letter == '-'; });
  return name;
}

// Removes the oldest recording. But if the newest is short, removes that one instead, so that a crash loop does not displace the recording
// of its cause. Recordings that an operator saved here have other names and are never removed.
void evict_old_recordings(const std::string& shelf) {
  std::vector<Recording> kept = recordings_on(shelf);
  std::erase_if(kept, [](const Recording& one) { return std::filesystem::path(one.path).filename() != name_when_set_aside(one); });
  while (kept.size() >= kSetAsideMax) {
    const bool was_short = kept.back().last_written.nanoseconds - kept.back().head.began.nanoseconds < kShortLifeNanoseconds;
    const auto gone = was_short ? kept.end() - 1 : kept.begin();
    remove_tree(gone->path);
    kept.erase(gone);
  }
}

base::Status move_name(const std::string& from, const std::string& to) {
  if (std::rename(from.c_str(), to.c_str()) != 0) return system_failure("rename " + from);
  return {};
}

base::Result<std::optional<Recording>> set_aside(const std::string& shelf, Recording recording) {
  evict_old_recordings(shelf);
  if (free_bytes_at(shelf) < recording.files_bytes() + 2 * kFreeBytesMin) {
    return base::fail(base::Code::no_space, "not enough disk space for a copy of the member's files in " + shelf);
  }
  const std::string unfinished = shelf + kUnfinishedCopy;
  base::Status done = copy_without_tape(recording, unfinished);
  if (done) done = move_name(recording.path + kTapeFile, unfinished + kTapeFile);
  recording.path = shelf + "/" + name_when_set_aside(recording);
  if (done) done = move_name(unfinished, recording.path);
  if (done) return std::optional(std::move(recording));
  remove_tree(unfinished);
  return base::fail(done.error());
}

}  // namespace

std::vector<Recording> recordings_on(const std::string& shelf) {
  std::vector<Recording> all;
  std::error_code error;
  for (std::filesystem::directory_iterator at(shelf, error), end; !error && at != end; at.increment(error)) {
    if (base::Result<Recording> one = open_recording(at->path())) all.push_back(std::move(*one));
  }
  std::sort(all.begin(), all.end(), [](const Recording& a, const Recording& b) { return a.head.began < b.head.began; });
  return all;
}

base::Result<std::optional<Recording>> set_aside_current(const std::string& shelf) {
  const std::string current = shelf + kCurrent;
  base::Result<std::optional<Recording>> kept;
  if (!is_recording(current)) {
    ::rmdir(current.c_str());  // succeeds only for an empty directory; anything else is not ours
    return kept;
  }
  base::Result<Recording> recording = open_recording(current);
  if (recording && recording->is_in_use) {
    return base::fail(base::Code::unavailable, "another member is recording in " + shelf + "; give each its own --flight-recorder-dir");
  }
  remove_tree(shelf + kUnfinishedCopy);
  if (recording && has_ended_badly(*recording)) kept = set_aside(shelf, std::move(*recording));
  // Remove the header and the input log last. If this process dies midway, they still identify the directory as a recording.
  for (const char* part : {kEndFile, kFilesDirectory, kOldPagesFile, ""}) remove_tree(current + part);
  return kept;
}

}  // namespace flight
