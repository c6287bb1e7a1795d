// apps/daemon/process/process_tools.h: the daemon's implementation of the /debug/ endpoints and of runtime changes to the log level.
#pragma once

#include <string>
#include <vector>

#include "apps/settings/program.h"
#include "core/node/debug/process_tools.h"
#include "io/real/cpu_profiler.h"
#include "io/real/world.h"

namespace shell::inline lockstep_internal {

class ProcessTools final : public node::ProcessTools {
 public:
  // Both must outlive this object.
  ProcessTools(io::real::RealWorld& world, const Program& program) : world_(world), program_(program) {}

  io::Level log_level() const override { return world_.observer().level(); }
  void set_log_level(io::Level level) override;
  std::vector<std::string> command_line() const override;
  std::uint64_t heap_bytes() const override;
  std::string turn_lengths() const override { return world_.loop().lengths().to_text(); }
  base::Status begin_profile() override { return profiler_.begin(); }
  std::string end_profile(ProfileForm form) override;

 private:
  io::real::RealWorld& world_;
  const Program& program_;
  io::real::CpuProfiler profiler_;
};

}  // namespace shell
