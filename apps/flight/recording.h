// apps/flight/recording.h: the directory of one recording (docs/formats/flight.md).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "apps/flight/file_calls.h"
#include "core/base/result.h"
#include "core/base/time.h"

namespace flight {

inline constexpr std::uint64_t kFormatVersion = 1;
// Each behind the path of the recording.
inline constexpr const char* kHeadFile = "/head.json";
inline constexpr const char* kTapeFile = "/tape";
inline constexpr const char* kEndFile = "/end";
inline constexpr const char* kOldPagesFile = "/old-pages";
inline constexpr const char* kFilesDirectory = "/files/";

// A file of the member, as it was when the recording began.
struct KeptFile {
  std::string path;  // in the data directory: a folder and a name
  std::uint64_t size = 0;
};

struct Head {
  std::string build;
  std::string member;  // its name
  base::WallTime began;
  std::map<std::string, std::string, std::less<>> flags;  // that were set, without secrets
  std::string default_host;
  std::uint64_t machine_memory_bytes = 0;
  bool has_finder = false;        // of its cluster
  bool has_placeholders = false;  // in place of values
  std::vector<KeptFile> files;
};

enum class EndKind : std::uint8_t {
  none,       // the process was killed, or the machine stopped
  running,    // it still is
  saved,      // a copy, made while it ran
  stopped,    // as it was asked to
  refused,    // to start
  failed,     // it stopped itself with an error
  crashed,    // by an assertion, or a fault of the processor
  aborted,    // by a signal from another process
  cut,        // the member went on without the recorder
  discarded,  // likewise, and nothing is left to replay
};
std::string_view to_text(EndKind kind);

struct End {
  EndKind kind = EndKind::none;
  std::string text;
};
std::string to_words(const End& end);

struct Recording {
  std::string path;
  Head head;
  End end;
  std::uint64_t tape_bytes = 0;
  base::WallTime last_written;
  bool is_in_use = false;  // by its member, also after the recorder has stopped

  std::uint64_t files_bytes() const;
};

bool is_recording(const std::string& path);
// The error says what to do.
base::Result<Recording> open_recording(const std::string& path);
base::Status write_head(const std::string& path, const Head& head);
// A signal handler may call it.
bool write_end(int file, EndKind kind, std::string_view text);

// Writes each of head.files as it was, into the empty file that `create` gives. The member may be running.
base::Result<std::vector<Descriptor>> restore_files(const Recording& recording,
                                                    const std::function<base::Result<Descriptor>(const KeptFile&)>& create);
// Makes the directory `to`: a recording that shares nothing with a member. It has no tape yet.
base::Status copy_without_tape(const Recording& recording, const std::string& to);

}  // namespace flight
