// core/service/leader/ticker.h: the leader fires timers by proposing a tick when the first one is due.
//
// A new leader continues the clock from its predecessor's last entry (header.h). So while a timer is set, an idle leader also ticks after a
// tenth of the time that remains, but at most once a second. A change of leader then delays a timer by that much, plus the election.
//
// The steps of tasks are timers too, so any amount of work may be due. The leader proposes it in *rounds*, one at a time. A round has as many
// timers as fit into one share of a turn, by what their tables' timers have cost lately. If more is due, the leader first rests for as long
// as the round took. So a client's write waits for at most one round.
//
// The executor refuses a tick whose changes do not fit on the disks. The ticker then tries the first timer alone, and if that is refused
// too, parks it. So it does not hold up the task that would make space. A few seconds after it has parked the last one, it makes them all
// due again.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string>

#include "core/service/request/call_context.h"

namespace service::inline lockstep_internal {

class Ticker final : private replica::Proposal {
 public:
  explicit Ticker(CallContext& context) : context_(context) {}
  ~Ticker() { stop(); }

  // The state has changed. May be called from within the machine.
  void schedule_tick();
  void on_leader(base::MemberId leader);
  void stop();

 private:
  // A tick that goes ahead of the ticker's own while many timers are due.
  struct ExtraTick final : replica::Proposal {
    void on_applied(std::string /*response*/) override { is_proposed = false; }
    void on_refused(const base::Error& /*error*/) override { is_proposed = false; }
    bool is_proposed = false;
  };

  void on_timer();
  void on_applied(std::string response) override;
  void on_refused(const base::Error& error) override;
  bool may_unpark() const;
  bool should_retry_for_disk() const;
  // Returns the payload of the next tick.
  std::string_view choose_action();
  std::optional<base::Instant> next_tick() const;
  // Returns the number of timers, and sets `round_cost_`.
  std::uint64_t plan_round(std::size_t tick_count);
  void arm(base::Instant at);

  CallContext& context_;
  std::optional<base::Term> term_;  // that this member leads
  bool is_stopped_ = false;
  bool is_proposed_ = false;
  base::Duration round_cost_{};  // estimated, of the last round
  base::Instant rests_until_;
  int refusal_count_ = 0;  // of the last rounds
  base::Instant retries_for_disk_at_;
  std::array<ExtraTick, 15> extra_ticks_;
  base::Instant armed_for_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace service
