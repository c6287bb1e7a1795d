// apps/lib/hosting/daemon/start_sequence.h: the steps from checked settings to a running member, for a daemon and for an embedded member alike.
#pragma once

#include "apps/lib/hosting/daemon/owner.h"
#include "apps/lib/hosting/daemon/process/handover.h"
#include "apps/lib/hosting/settings/options.h"
#include "core/base/result.h"
#include "io/real/data_directory.h"
#include "io/real/descriptor.h"

namespace hosting::inline lockstep_internal {

// It holds the locks of both directories.
struct MemberDirectories {
  io::real::DataDirectory data;
  io::real::Descriptor wal;
};

// Checks, creates and locks the directories, and adds the warnings and the facts of this process to `member`.
base::Result<MemberDirectories> prepare_member(const Settings& settings, Member& member);

struct MemberEnd {
  base::Status status;  // an error says why the member could not go on
  bool was_ready = false;
  bool is_removed = false;
};

// Runs the member on this thread until it ends, and starts it again for self-repair and for renewals. Requires: its log is open.
MemberEnd run_member(const Settings& settings, const Host& host, const MemberDirectories& directories, const Member& member,
                     Handover& handover, Owner& owner);

}  // namespace hosting
