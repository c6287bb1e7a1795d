// core/service/recovery/recovery.h: gets a member past its crashes, with the help of the others (docs/decisions/0020-crashed-handlers.md).
//
// While an entry blocks this member (gate.h), the member exchanges reports with all others in rounds, and judges them (judgement.h).
//   - A blocked leader appends a `skip`, or hands over to a voter that has applied the entry.
//   - A leader that gets the report of a blocked member appends that member's `retry`, or sends it a snapshot. It sends one only if
//     a majority confirms its own state (state_poll.h), or if the operator has named it.
//
// Invariant: a `skip` rests only on promises that were made after the leader's election, and after the last `retry` in its log.
//
// The member also proposes its uncounted crashes. It serves clients only after both, so one request cannot kill it again and again.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "core/node/forwarding/peer_round.h"
#include "core/node/request/reconciler.h"
#include "core/service/crash/judgement.h"
#include "core/service/recovery/state_poll.h"
#include "core/service/request/call_context.h"

namespace node::inline lockstep_internal {
class ClientPort;
}  // namespace node

namespace service::inline lockstep_internal {

// lockstep.CrashReport, or nothing -> lockstep.CrashReport
inline constexpr std::string_view kPeerCrashPath = "/lockstep.service.Peers/Crash";

class CrashRecovery final {
 public:
  CrashRecovery(CallContext& context, bool skips_automatically);
  CrashRecovery(const CrashRecovery&) = delete;
  CrashRecovery& operator=(const CrashRecovery&) = delete;
  ~CrashRecovery() { stop(); }

  // A blocked member opens this port early, so that its operator can reach it. The port outlives stop().
  void use(node::ClientPort& port) { port_ = &port; }
  // Implements node::RunningApplication::begin_initial_check().
  bool delay_serving(io::Completion& done);
  // Opens the client port now, so that administrators can reach the member.
  void serve_administrators();
  // Returns the response to a request on kPeerCrashPath, or nullopt if the member cannot respond now.
  std::optional<std::string> respond(std::string_view request);
  void stop();

  // These five require that an entry blocks this member.
  std::string blocking_handler() const;
  // What the member waits for, in words.
  std::string waits_for() const;
  // The member whose snapshot would unblock this one if the operator trusted it, or none.
  base::MemberId unconfirmed_member() const { return unconfirmed_; }
  // The operator wants the entry skipped. An UNAVAILABLE error may pass by itself.
  rpc::Status skip_for_operator();
  // The operator accepts this member's state without a majority.
  rpc::Status trust_for_operator(base::MemberId member);

 private:
  void on_timer();
  void on_round_over(const std::vector<node::PeerResponse>& responses);

  CrashGate& gate() const { return context_.machine.crash_gate(); }
  bool is_leader() const { return context_.replica.status().role == raft::Role::leader; }
  std::string handler_name(const CrashRecord& record) const;
  lockstep::CrashReport own_report() const;
  void begin_round();
  CrashFacts facts_of(const std::vector<node::PeerResponse>& responses) const;
  void find_unconfirmed(const CrashFacts& facts);
  void hand_over(const std::vector<base::MemberId>& voters);
  void append_skip(const CrashFacts& facts, bool is_by_operator);
  void help(const lockstep::CrashReport& report);
  void update_sources();
  bool is_source_for(const lockstep::CrashReport::Record& record) const;
  void count_crash();
  void log_wait();

  CallContext& context_;
  const bool skips_automatically_;
  node::ClientPort* port_ = nullptr;
  io::Completion* delayed_ = nullptr;
  bool is_stopped_ = false;
  bool is_over_ = false;  // nothing blocks this member, and its crashes are counted; final

  node::PeerRound round_{context_.world, io::call_to<&CrashRecovery::on_round_over>(this)};
  std::optional<base::Term> round_term_;  // that this member has led since the round began, without appending a `retry`
  std::optional<std::pair<base::LogIndex, CrashJudgement>> judged_;  // the last round's entry and result
  std::pair<base::LogIndex, base::Instant> operator_skips_until_;
  std::pair<base::LogIndex, base::MemberId> trusted_;  // by the operator, for that entry
  base::MemberId unconfirmed_;
  StatePoll own_poll_{context_};
  base::Instant hands_over_at_;  // at the earliest
  std::size_t handover_count_ = 0;
  std::string logged_;
  base::Instant logs_again_at_;

  // What this member has appended as the leader, so that it does so once in a term.
  std::tuple<base::Term, std::uint64_t, std::uint64_t> skipped_;            // term, entry, step
  std::map<base::MemberId, std::pair<base::Term, std::uint64_t>> retried_;  // term, ID

  node::Reconciler counter_{context_, [this](const node::Reconciler::Result& /*result*/) { gate().on_counted(); }};
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace service
