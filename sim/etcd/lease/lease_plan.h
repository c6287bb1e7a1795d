// sim/etcd/lease/lease_plan.h: what a client of a run does that uses leases, as lines of a trace.
//
//   lease grant 5 id=7              wants a lease of five seconds, with an id of its own choice or of the server's. Other lines, and other
//                                   clients, know it by this line: `9.0` is what client 9 was granted in its line 0
//   lease keep 9.0 200 late=300     renews it from now on, every so many milliseconds, or at every third of its time; and no more once an answer
//                                   has taken 300 ms
//   lease drop 9.0                  renews it no more
//   lease put k5 90 9.0             puts a key that hangs on it, of so many bytes
//   lease look 9.0 keys             asks how much of it remains, and what hangs on it
//   lease list                      asks which leases there are
//   lease revoke 9.0                ends it
//   lease lock a1 5 2000 service    wants a lease of five seconds and keeps it, takes the lock `a1` with it, holds it for so many milliseconds
//                                   and gives it back; by the recipe of etcd's clients or by the service Lock.
//                                   With `election` at the end it wants to lead there instead, by the service Election, and says who it is.
//                                   A last word `wait=3000` is the timeout of the service's call; such a candidate observes from the start
//   lease stall 4000                renews nothing for so many milliseconds
//   lease move                      goes to another member
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"
#include "sim/verdict.h"

namespace sim::etcd::inline lockstep_internal {

enum class LeaseLineKind : std::uint8_t { grant, keep, drop, put, look, list, revoke, lock, stall, move };
inline constexpr std::size_t kLeaseLineKindCount = 10;
// How a client comes to a lock: as etcd's clients do by themselves, or by a service of the members.
enum class LockWay : std::uint8_t { recipe, service, election };

struct LeaseLine {
  LeaseLineKind kind = LeaseLineKind::list;
  OperationName lease = {};       // the line that granted it: of keep, drop, put, look and revoke
  std::int64_t ttl = 0;           // seconds: of grant and lock
  std::int64_t id = 0;            // of grant; 0: the server chooses
  bool keys = false;              // of look
  std::string key = {};           // of put; the name of a lock
  std::uint64_t value_bytes = 0;  // of put
  LockWay way = LockWay::recipe;  // of lock
  base::Duration lasting{};       // of lock and stall
  base::Duration wait{};          // of a lock by a service; zero: the client decides
  base::Duration every{};         // of keep, from one renewal to the next; zero: the client decides
  base::Duration late{};          // of keep; zero: it keeps it whatever happens
};

std::string to_text(const OperationName& name);  // `9.0`
std::string to_text(const LeaseLine& line);
// nullopt: the line is something else. invalid: it looks like one, and is none.
base::Result<std::optional<LeaseLine>> parse_lease_line(std::string_view text);

// Adds up to three clients that use leases, after those that there are: what they do while things go wrong, and in the calm, at `last`.
// Nothing that was drawn before is drawn otherwise. Requires: all else of the plan is there.
void draw_lessees(io::sim::Decisions& decisions, base::Duration last, Plan& plan);

}  // namespace sim::etcd
