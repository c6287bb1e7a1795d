// apps/lockstep/flight/copies.h: a recording in a new directory, which shares nothing with a member. Where that fails nothing stays.
#pragma once

#include <string>

#include "apps/flight/recording.h"
#include "core/etcd/redaction/placeholder.h"

namespace lockstep {

// As it is. The member may be running.
base::Status save_recording(const flight::Recording& recording, const std::string& to);

struct Exported {
  bool is_kept = false;
  std::string replay;  // how that of the copy ended
};

// With fillers, on the tape and in the files. The copy is replayed, and is kept only if that ends as the replay of the recording does.
base::Result<Exported> export_recording(const flight::Recording& recording, const std::string& to, etcd::redaction::Scope scope);

}  // namespace lockstep
