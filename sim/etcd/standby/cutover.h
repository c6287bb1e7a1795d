// sim/etcd/standby/cutover.h: the state that the members, the clients and the operator of a `standby` run share.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "sim/etcd/history/history.h"
#include "sim/etcd/standby/standby_oracle.h"
#include "sim/tenant.h"

namespace sim::etcd {

enum class CutoverKind : std::uint8_t {
  stop,    // the operator stops the source
  linger,  // the source keeps running, and clients keep sending it writes
  force,   // a forced promotion; the clients stay with the source
  abort,   // the operator aborts every promotion
};

struct Cutover {
  const Plan& plan;
  Findings& findings;
  const CutoverKind kind;
  const std::uint32_t sources;  // the first members; the others are the standby
  Machines* machines = nullptr;
  StandbyOracle oracle{findings};

  bool is_switched = false;  // clients must not read from the source
  bool is_lost = false;      // the source is down until the forced promotion
  bool source_has_level = false;
  bool standby_has_level = false;
  std::uint32_t running_sources = 0;
  bool is_done = false;      // the operator has reached its goal
  bool has_written = false;  // since then, and after the faults

  History history = {};
  std::int64_t history_clock = 0;
  std::int64_t shown = 1;      // the highest revision in a response
  std::int64_t compacted = 1;  // the highest in a compaction request
  std::map<std::string, std::uint64_t> counts = {};

  bool is_source_stopped() const { return is_lost || (is_switched && kind == CutoverKind::stop); }
  void restart_source() const {
    for (std::uint32_t member = 0; member < sources; ++member) machines->restart(member);
  }
  std::int64_t watched() const { return 1 + static_cast<std::int64_t>(history.log.size()); }
};

inline constexpr std::uint32_t kCutoverOperator = 0;
inline constexpr std::uint32_t kCutoverWatcher = 1;

// Runs `lockstep promote` at the times of the plan's operations, and after the faults until it succeeds.
std::unique_ptr<io::sim::Program> start_promoter(io::sim::Node& node, Cutover& cutover);
// Writes the history's log from watches on both clusters, which must agree.
std::unique_ptr<io::sim::Program> start_cutover_watcher(io::sim::Node& node, Cutover& cutover);
// Reads and writes at any member of either cluster, and changes leases, users and the compacted revision.
std::unique_ptr<io::sim::Program> start_cutover_client(io::sim::Node& node, Cutover& cutover, std::uint32_t client);

}  // namespace sim::etcd
