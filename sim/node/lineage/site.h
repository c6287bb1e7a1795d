// sim/node/lineage/site.h: the data directories of a run of the scenario `lineage`, and the history that each one belongs to.
//
// A machine keeps every data directory that it ever had, so that the operator can bring an old one back.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "sim/system_under_test.h"

namespace sim::inline lockstep_internal {

struct DataDirectory {
  // What its member must do once the faults have ended.
  enum class Fate : std::uint8_t {
    serves,
    stops,  // because of its lineage
    any,    // it may also wait, or learn that it was removed
    waits,  // or is refused. It must never serve, because it is empty and another member has data
  };

  std::uint32_t history = 0;
  Fate fate = Fate::serves;
  std::uint32_t backup = 0;  // to restore before the first start; 0: none
  // The member's flags. They list this many members, counted from the first.
  std::uint32_t listed_count = 0;
  bool is_joining = false;
  bool is_forced = false;  // until it has served, or until it has booted if `drops_flag_early`
  bool drops_flag_early = false;
  bool was_forced = false;

  std::string path = {};  // empty until the directory has been created and restored
  bool has_served = false;
  bool has_stopped = false;
  std::uint32_t write_count = 0;  // acknowledged since the operator last reset it
};

struct Site {
  // Gives the machine a data directory, or none, and restarts it. The previous one remains on its disk.
  void install(std::uint32_t machine, std::shared_ptr<DataDirectory> directory) {
    current.at(machine) = std::move(directory);
    machines->restart(machine);
  }

  const Plan& plan;
  Findings& findings;
  const bool awaits_founding;
  Machines* machines = nullptr;
  std::vector<std::shared_ptr<DataDirectory>> current = {};  // by machine; null: no member runs there
  std::uint32_t path_count = 0;
  bool is_founding = true;  // the operator asks the members to found the cluster
  // Maps each command to the history in whose log it appeared first. Its request ID makes every command unique.
  std::map<base::Hash128, std::uint32_t> history_of_command = {};
};

}  // namespace sim
