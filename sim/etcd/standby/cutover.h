// sim/etcd/standby/cutover.h: the state that the members, the clients and the operator of a `standby` run share.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "sim/addresses.h"
#include "sim/etcd/history/history.h"
#include "sim/etcd/standby/second_faults.h"
#include "sim/etcd/standby/standby_oracle.h"
#include "sim/system_under_test.h"

namespace sim::etcd::inline lockstep_internal {

enum class CutoverKind : std::uint8_t {
  stop,    // the operator stops the source
  linger,  // the source keeps running, and clients keep sending it writes
  force,   // a forced promotion; the clients stay with the source
  abort,   // the operator aborts every promotion
};

enum class Divergence : std::uint8_t {
  none,
  other_keys,   // the member has the right revision, but a wrong key
  lost_writes,  // from a restart on, it also has a lower revision
};

// What makes this run's source or promotion difficult. A SourceFront plays the first four.
struct SourceTraits {
  Divergence divergence = Divergence::none;  // how kDivergedMember differs
  bool has_balancer = false;                 // the first endpoint of --standby-source spreads the calls over the members
  bool has_tokens = false;                   // they expire during the first copy
  bool is_old_release = false;               // it has the bugs of etcd 3.5.15
  bool has_same_ids = false;                 // both clusters have the same flags, and each resolves the names in them to itself
  bool has_second_faults = false;            // second_faults.h

  bool has_front() const { return divergence != Divergence::none || has_balancer || has_tokens || is_old_release || has_same_ids; }
};

// It is the source's spare, so the sound members stay a majority.
inline constexpr std::uint32_t kDivergedMember = 2;

inline constexpr std::uint16_t kSecureClientPort = 2378;
inline constexpr std::uint16_t kFrontPort = 2377;
inline constexpr std::uint16_t kBalancerPort = 2376;

// Each cluster keeps a quorum: only the last member of a cluster of three may lose data or stay broken.
inline bool is_spare_member(std::uint32_t member, std::uint32_t sources) { return (sources == 3 && member == 2) || member == sources + 2; }

struct Cutover {
  const Plan& plan;
  Findings& findings;
  const CutoverKind kind;
  const std::uint32_t sources;  // the first members; the others are the standby
  const SourceTraits traits;
  const bool has_secure_link;
  Machines* machines = nullptr;
  std::map<std::uint32_t, io::sim::Node*> nodes = {};  // the nodes of the members that have started
  StandbyOracle oracle{findings, traits.is_old_release};
  SecondFaults second_faults{*this};

  bool is_switched = false;                                      // clients must not read from the source
  bool is_lost = false;                                          // the source is down until the forced promotion
  bool is_untrusted = false;                                     // the standby does not trust the source's certificate
  ::etcd::standby::Phase standby_phase = ::etcd::standby::NONE;  // the highest so far
  std::int64_t standby_revision = 1;
  std::set<std::uint32_t> given_up = {};  // the members that have stopped at the damage of a second fault
  std::uint32_t running_sources = 0;
  bool is_done = false;      // the operator has reached its goal
  bool has_written = false;  // since then, and after the faults

  History history = {};
  std::int64_t history_clock = 0;
  std::int64_t shown = 1;      // the highest revision in a response
  std::int64_t compacted = 1;  // the highest in a compaction request
  std::map<std::string, std::uint64_t> counts = {};

  // Where the standby reaches a member of the source, or one of its fronts.
  io::Address source_address(std::uint32_t member, std::optional<std::uint16_t> port = std::nullopt) const {
    return {member_name(member), port.value_or(has_secure_link ? kSecureClientPort : kClientPort),
            has_secure_link ? io::Security::upstream : io::Security::none};
  }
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
