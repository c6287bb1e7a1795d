// core/service/crash/judgement.h: decides from the members' reports what becomes of an entry in which a handler has crashed.
//
// Only a member that has completed an entry can acknowledge it. So the entry is skipped automatically only if every member that can have run
// it proves that it never completed it, and promises not to run it.
//
// Invariants of a judgement:
//   - Nothing is skipped if a member that responds has applied the entry or has returned from its handler, not even by the operator.
//   - An automatic skip has the proof of every voter and learner.
//   - The judging member hands its leadership only to a voter whose snapshot it accepts (gate.h).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/service/crash/crashes.pb.h"

namespace service::inline lockstep_internal {

struct ReportedMember {
  base::MemberId id;
  bool is_voter = true;
  std::optional<lockstep::CrashReport> report;  // nullopt: it has not responded
};

struct CrashFacts {
  lockstep::CrashReport::Record record;  // the record of the judging member, which has reached the entry
  std::vector<ReportedMember> members;   // all voters and learners, the judging one too
  bool may_skip = false;                 // the rules of the entry have skips
  bool has_membership_change = false;    // after the entry, so `members` may lack one that has run it
};

struct CrashJudgement {
  enum class Kind : std::uint8_t {
    skip,
    applied_elsewhere,  // nothing is skipped
    needs_operator,
    wait,  // not even the operator can skip the entry now
  };
  Kind kind = Kind::wait;
  bool is_by_operator = false;                 // an operator has ordered the skip
  std::vector<base::MemberId> voters_past_it;  // they have applied the entry, and are sources
  std::string reason;                          // for the operator; empty for a skip
};

CrashJudgement judge_crash(const CrashFacts& facts);

}  // namespace service
