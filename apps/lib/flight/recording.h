// apps/lib/flight/recording.h: reads and writes the directory of one recording (docs/formats/flight.md).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/flight/file_calls.h"
#include "core/base/result.h"
#include "core/base/time.h"

namespace flight::inline lockstep_internal {

inline constexpr std::uint64_t kFormatVersion = 1;
// Append these to the path of a recording. The file `tape` is the input log: everything that the member received, in order.
inline constexpr const char* kHeadFile = "/head.json";
inline constexpr const char* kTapeFile = "/tape";
inline constexpr const char* kEndFile = "/end";
inline constexpr const char* kOldPagesFile = "/old-pages";
inline constexpr const char* kFilesDirectory = "/files/";

// A file of the member, as it was when the recording began.
struct KeptFile {
  std::string path;  // relative to the data directory: DIRECTORY/NAME
  std::uint64_t size = 0;
};

struct Head {
  std::string build;
  std::string executable;  // runs::executable_id(); empty in recordings of earlier releases
  std::string member;      // its name
  std::string service;     // the full name of a user's service; empty for lockstepd
  std::string program;     // the executable of that service
  base::WallTime began;
  std::map<std::string, std::string, std::less<>> flags;  // the flags that were set, without secrets
  std::string default_host;
  std::uint64_t machine_memory_bytes = 0;
  bool has_finder = false;        // the member uses cluster discovery
  bool has_placeholders = false;  // values are redacted
  std::vector<KeptFile> files;
};

enum class EndKind : std::uint8_t {
  none,       // the process was killed, or the machine stopped
  running,    // the member is still running
  saved,      // a copy made while the member ran
  stopped,    // the member stopped on request
  refused,    // the member refused to start
  failed,     // the member stopped itself with an error
  crashed,    // an assertion failed, or the CPU raised a fault
  aborted,    // another process sent a fatal signal
  cut,        // the recorder stopped, and the member continued
  discarded,  // like `cut`, but nothing is left to replay
  renewed,    // the member restarted to begin a new recording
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
  bool is_in_use = false;  // its member is running, even if the recorder has stopped

  std::uint64_t files_bytes() const;
  // The command line that replays it. Only a service's own executable has the service's code.
  std::string replay_command() const { return (head.service.empty() ? "lockstep" : head.program) + " replay " + path; }
};

bool is_recording(const std::string& path);
// An error includes advice for the user.
base::Result<Recording> open_recording(const std::string& path);
base::Status write_head(const std::string& path, const Head& head);
// Async-signal-safe.
bool write_end(int file, EndKind kind, std::string_view text);

// Restores the original contents of each of head.files into the empty file that `create` returns. The member may be running.
base::Result<std::vector<Descriptor>> restore_files(const Recording& recording,
                                                    const std::function<base::Result<Descriptor>(const KeptFile&)>& create);
// Creates the directory `to` with a copy of everything but the input log. The copy shares no files with the member.
base::Status copy_without_tape(const Recording& recording, const std::string& to);

}  // namespace flight
