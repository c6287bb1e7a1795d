// io/real/profile_text.h: encodes a CPU profile in pprof format or as folded stacks.
//
// The pprof format (github.com/google/pprof, proto/profile.proto) is a protobuf message that `go tool pprof` and speedscope can open. It is
// encoded by hand, because it is small and this folder does not depend on protobuf. Folded stacks are text lines for flame graphs:
//
//   lockstepd;main;…;raft::Raft::step 17
#pragma once

#include <string>

#include "io/real/cpu_profiler.h"
#include "io/real/symbols.h"

namespace io::real::inline lockstep_internal {

std::string pprof_bytes(const CpuProfile& profile, const Symbols& symbols);
std::string folded_stacks(const CpuProfile& profile, const Symbols& symbols);

}  // namespace io::real
