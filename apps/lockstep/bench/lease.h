// apps/lockstep/bench/lease.h: leases of one server, once: all are granted, renewed in turn, and in the end revoked or left to run out.
//
// Renewals share a few LeaseKeepAlive streams. Which leases have run out a watcher of their keys says: one event for each, where asking for all
// leases again and again would cost the server a sorted list of them every time.
#pragma once

#include <chrono>
#include <cstdint>

#include "apps/lockstep/bench/load.h"
#include "apps/lockstep/bench/run.h"
#include "io/histogram.h"

namespace lockstep {

struct LeasePlan {
  io::Address address;
  int pid = 0;
  unsigned clients = 1;  // operations in flight
  unsigned connections = 1;
  unsigned streams = 1;        // of renewals; at most as many as clients
  std::uint64_t renewals = 0;  // of every lease in turn
  double rate = 0;             // renewals per second by plan; 0: closed loop
  bool with_keys = false;
  bool run_out = false;        // nobody renews any more. Requires: with_keys, and a renewal of every lease
  base::Duration stall_timeout = std::chrono::seconds(30);  // without a word of the server
};

struct LeaseResult {
  RunResult granted;
  RunResult renewed;
  ErrorCounts errors;  // of leases that were not there as long as they should, or longer
  // When they ran out, else 0: from the answer to the last renewal until the first was gone, and the last.
  double first_gone_seconds = 0;
  double last_gone_seconds = 0;
  io::PreciseHistogram overdue;  // how much longer than its TTL each stood
};

// One lease for every key of `load`, which is of the kind `lease`. Errors as of run_load(), and when one cannot be granted.
base::Result<LeaseResult> run_leases(BenchWorld& world, Load& load, const LeasePlan& plan);

// The beginning of it alone: the leases, and their keys, are left there.
base::Result<RunResult> grant_leases(BenchWorld& world, Load& load, const LeasePlan& plan);

}  // namespace lockstep
