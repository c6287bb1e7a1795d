// apps/lockstep/replay/replay_page.h: writes a member's start as an HTML report, like those of `lockstep report` for simulated runs.
#pragma once

#include <cstddef>
#include <string>

#include "apps/lockstep/replay/replay_text.h"
#include "core/base/result.h"

namespace lockstep {

// Returns the size of the page in bytes.
base::Result<std::size_t> write_replay_page(const Replay& replay, const std::string& path);

}  // namespace lockstep
