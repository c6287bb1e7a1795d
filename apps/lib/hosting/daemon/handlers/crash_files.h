// apps/lib/hosting/daemon/handlers/crash_files.h: the directory `crashes`, as a process that may be dying writes it.
//
// The running note reaches its file some milliseconds late, so it misses a handler that kills its process at once. The file therefore also
// counts the processes that were killed in a row. After two, a process is *cautious* for a while: each handler waits for the note.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

#include "core/service/crash/running_note.h"
#include "io/real/descriptor.h"
#include "io/real/file_mirror.h"
#include "lockstep/definition.h"

namespace hosting::inline lockstep_internal {

class CrashFiles {
 public:
  // Logs where the previous process has died, and writes the records that its note calls for. Requires: this process has the data
  // directory's lock. `mirror` outlives this, and has not started.
  CrashFiles(const std::string& data_directory, const lockstep::detail::Definition& definition, io::real::FileMirror& mirror);

  // A signal handler may call these two. If a write returns false, the next process runs the handler again.
  bool write_record(const service::CrashRecord& record) const;
  // Call it when the cause of this process's death is known, so that no other running handler is blamed.
  void acquit_all();

  // The removal is durable when this returns. If that is impossible, the process ends.
  void remove_record(const service::CrashRecord& record) const;

  // These work like the functions of service::RunningNote, but any thread may call them.
  service::RunningNote::Slot* enter(const service::CrashRecord& place, bool is_delivery);
  void leave(service::RunningNote::Slot& slot, bool is_delivery);
  // These are for the watchdog.
  void end_caution_if_due();
  void set_waiting_for_disk(bool is_waiting) {
    if (note_) note_->set_waiting_for_disk(is_waiting);
  }
  // These are for the loop.
  void set_storing(const std::optional<service::CrashRecord>& place);
  bool is_suspect(const service::CrashRecord& delivery);
  // Call these when a member begins to run in this process, and when it stops in order. A repair restarts it in the same process.
  void on_starting();
  void on_stopping();

 private:
  // The content of the running note's file.
  struct NoteFile {
    service::RunningNote::Memory memory;
    std::uint64_t kill_count = 0;  // the processes that were killed in a row, if this one is killed too
  };

  void publish_note();

  io::real::Descriptor directory_;
  io::real::FileMirror& mirror_;
  NoteFile* file_ = nullptr;                  // null: the file cannot be created
  std::optional<service::RunningNote> note_;  // in that file
  std::atomic<bool> is_cautious_ = false;
  std::chrono::steady_clock::time_point cautious_until_;
  service::RunningNote::Slot* storing_ = nullptr;
  std::mutex deliveries_mutex_;
};

}  // namespace hosting
