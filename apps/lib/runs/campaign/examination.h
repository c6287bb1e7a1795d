// apps/lib/runs/campaign/examination.h: shrinks the trace of a finding, and draws its report.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

#include "apps/lib/runs/isolated_shrink.h"
#include "apps/runs/program.h"

namespace runs::campaign::inline lockstep_internal {

// The oracle in the verdict of a seed whose two runs differ.
inline constexpr std::string_view kDigestOracle = "digest";

// Call it in a child, because it closes stdout. It reads the finding's trace below `directory`, and writes the other files beside it. A
// file that it cannot produce stays missing; the page then links to the others.
void examine(const Program& program, const std::filesystem::path& directory, const std::string& id, const ShrinkLimits& limits);

}  // namespace runs::campaign
