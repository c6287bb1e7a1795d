#include "apps/runs/program.h"

#include <algorithm>

#include "apps/lib/runs/arguments.h"
#include "apps/lib/runs/command_table.h"
#include "apps/lib/runs/executable_id.h"

namespace runs::inline lockstep_internal {

namespace {

CommandTable table_of(const Program& program) {
  return {program.name, "Tests a replicated service in a deterministic simulator.", {simulator_commands(program)}};
}

}  // namespace

std::string trace_build(const Program& program) { return program.runs_etcd ? program.build : program.build + ", executable " + executable_id(); }

bool is_command(std::string_view word) {
  const Program none;
  return std::ranges::any_of(simulator_commands(none).commands, [&](const Command& command) { return command.name == word; });
}

std::string usage(const Program& program) { return overview(table_of(program)); }

int run(const Program& program, int argc, const char* const* argv) { return dispatch(table_of(program), {argv + std::min(argc, 1), argv + argc}); }

}  // namespace runs
