// apps/lockstep/mutation/isolation.h: finds out which of the bugs that were switched on made a run fail.
//
// It repeats the run with fewer and fewer of them, removing halves, then quarters, and so on. The caller performs the runs.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace lockstep {

class Isolation {
 public:
  using Switches = std::vector<unsigned>;

  // The run fails with `failing`, as `oracle` has reported. `likely` is a part of that, which is tried first. If the run is known to pass
  // without any bug, that is not tried again.
  Isolation(Switches failing, std::string oracle, Switches likely, bool passes_without_bugs);

  // The switches for the next run; nullopt when it is done.
  std::optional<Switches> next() const;
  // `oracle` is nullopt if that run has passed.
  void on_result(const std::optional<std::string>& oracle);

  // The fewest switches with which the run has failed. Empty means a real bug, and several mean that the failure needs them together.
  const Switches& failing() const { return failing_; }
  const std::string& oracle() const { return oracle_; }

 private:
  Switches without_chunk() const;
  void skip_to_next_candidate();

  Switches failing_;
  std::string oracle_;
  Switches likely_;  // empty once it was tried
  bool passes_without_bugs_;
  // The next run leaves out failing_[first_, first_ + chunk_). A chunk of 0 means that it is done.
  std::size_t first_ = 0;
  std::size_t chunk_ = 0;
  int runs_ = 0;
};

}  // namespace lockstep
