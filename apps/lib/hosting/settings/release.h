// apps/lib/hosting/settings/release.h: which release of Lockstep this program was built from.
//
// The build writes the definitions from release.cc.in. They are in a library of their own, so a new commit compiles only that file.
#pragma once

#include <string>

namespace hosting::inline lockstep_internal {

// The contents of the file VERSION, such as `0.4.0`.
std::string release_version();

// Eight digits, followed by `-dirty` if tracked files had changes; or `unknown` (apps/packages/commit.py).
std::string release_commit();

// Returns a text such as `lockstep 0.4.0 (commit 1234abcd)`.
std::string release_text();

// Returns release_text(), followed by the versions of the libraries that can change a simulated or replayed run.
std::string build_text();

}  // namespace hosting
