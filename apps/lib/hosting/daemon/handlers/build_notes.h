// apps/lib/hosting/daemon/handlers/build_notes.h: the files from which the next build learns what this member has applied, and by which schema.
#pragma once

#include <string>

#include "core/service/crash/applied_note.h"
#include "io/real/descriptor.h"
#include "io/real/file_mirror.h"
#include "io/real/thread.h"

namespace hosting::inline lockstep_internal {

// The path is relative to the data directory. Only --check reads it, and it is never synced.
inline constexpr const char* kSchemaCopyPath = "crashes/schema-1";

class BuildNotes {
 public:
  // Requires: this process has the data directory's lock, and has created `crashes`. `mirror` outlives this, and has not started.
  BuildNotes(const std::string& data_directory, io::real::FileMirror& mirror);
  BuildNotes(const BuildNotes&) = delete;
  BuildNotes& operator=(const BuildNotes&) = delete;
  ~BuildNotes();

  // Returns null if the file cannot be created.
  service::AppliedNote* applied_note() const { return note_; }
  // Replaces the copy on another thread. An empty text removes it.
  void copy_schema(const std::string& text);

 private:
  io::real::Descriptor directory_;
  service::AppliedNote* note_ = nullptr;
  io::real::Thread writer_;
};

}  // namespace hosting
