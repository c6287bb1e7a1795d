// apps/lockstep/flight/copies.h: copies a recording to a new directory that shares no files with the member. A failed copy leaves nothing
// behind.
#pragma once

#include <string>

#include "apps/lib/flight/recording.h"
#include "core/etcd/redaction/message.h"

namespace lockstep {

// Makes an unredacted copy. The member may be running.
base::Status save_recording(const flight::Recording& recording, const std::string& to);

struct Exported {
  bool is_kept = false;
  std::string replay;  // how the replay of the copy ended
};

// Makes a copy whose input log and files are redacted. Replays the copy, and keeps it only if that replay ends like the original's.
base::Result<Exported> export_recording(const flight::Recording& recording, const std::string& to, etcd::redaction::Scope scope);

}  // namespace lockstep
