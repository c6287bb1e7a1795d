// apps/daemon/handlers/crash_files.h: the directory `crashes`, as a process that may be dying writes it.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "core/service/crash/running_note.h"
#include "io/real/descriptor.h"
#include "io/real/mapped_file.h"
#include "lockstep/definition.h"

namespace shell::inline lockstep_internal {

class CrashFiles {
 public:
  // Logs where the previous process has died, and writes the records that its note calls for. Requires: this process has the data
  // directory's lock.
  CrashFiles(const std::string& data_directory, const lockstep::detail::Definition& definition);

  // A signal handler may call these two. If a write returns false, the next process runs the handler again.
  bool write_record(const service::CrashRecord& record) const;
  // Call it when the cause of this process's death is known, so that no other running handler is blamed.
  void acquit_all();

  // The removal is durable when this returns. If that is impossible, the process ends.
  void remove_record(const service::CrashRecord& record) const;

  // These work like the functions of service::RunningNote, but any thread may call them.
  service::RunningNote::Slot* enter(const service::CrashRecord& place, bool is_delivery);
  void leave(service::RunningNote::Slot& slot, bool is_delivery);
  // This is for the watchdog.
  void set_waiting_for_disk(bool is_waiting) {
    if (note_) note_->set_waiting_for_disk(is_waiting);
  }
  // These are for the loop.
  void set_storing(const std::optional<service::CrashRecord>& place);
  bool is_suspect(const service::CrashRecord& delivery);
  void acquit_unfinished();

 private:
  io::real::Descriptor directory_;
  std::unique_ptr<io::real::MappedFile> file_;  // null: the disk is full, or cannot map files
  std::optional<service::RunningNote> note_;    // in that file
  service::RunningNote::Slot* storing_ = nullptr;
  std::mutex deliveries_mutex_;
};

}  // namespace shell
