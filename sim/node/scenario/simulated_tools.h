// sim/node/scenario/simulated_tools.h: the ProcessTools of a simulated process, for the /debug/ endpoints.
//
// A profile contains only the name of its format.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/node/debug/process_tools.h"

namespace sim::inline lockstep_internal {

// One instance per process.
class SimulatedTools final : public node::ProcessTools {
 public:
  io::Level log_level() const override { return level_; }
  void set_log_level(io::Level level) override { level_ = level; }
  std::vector<std::string> command_line() const override { return {"lockstepd", "--enable-pprof"}; }
  std::uint64_t heap_bytes() const override { return 0; }
  std::string turn_lengths() const override { return {}; }

  base::Status begin_profile() override {
    if (std::exchange(is_profiling_, true)) return base::fail(base::Code::unavailable, "a profile is being taken");
    return {};
  }
  std::string end_profile(ProfileForm form) override {
    ASSERT(is_profiling_);
    is_profiling_ = false;
    return form == ProfileForm::pprof ? "a profile for pprof" : "folded stacks";
  }

 private:
  io::Level level_ = io::Level::info;
  bool is_profiling_ = false;
};

}  // namespace sim
