// apps/lib/hosting/daemon/process/process_tools.h: the daemon's implementation of the /debug/ endpoints and of runtime changes to the log level.
#pragma once

#include <string>
#include <vector>

#include "apps/lib/hosting/settings/program.h"
#include "core/node/debug/process_tools.h"
#include "io/real/cpu_profiler.h"
#include "io/real/world.h"

namespace hosting::inline lockstep_internal {

class ProcessTools final : public node::ProcessTools {
 public:
  // Both references must outlive this object. A guest does not show the arguments of its process, because it cannot know their secrets.
  ProcessTools(io::real::RealWorld& world, const Program& program, bool is_guest) : world_(world), program_(program), is_guest_(is_guest) {}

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
  const bool is_guest_;
  io::real::CpuProfiler profiler_;
};

}  // namespace hosting
