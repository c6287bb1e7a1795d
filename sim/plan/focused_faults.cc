#include "sim/plan/focused_faults.h"

#include <array>
#include <chrono>
#include <string>

#include "sim/plan/swarm.h"

namespace sim::inline lockstep_internal {

namespace {

class FocusedFaultDrawer {
 public:
  FocusedFaultDrawer(io::sim::Decisions& decisions, Plan& plan) : decisions_(decisions), plan_(plan) {}

  void draw() {
    using Self = FocusedFaultDrawer;
    constexpr std::array kKinds = {&Self::wrong_clocks,       &Self::bad_links,          &Self::few_descriptors,
                                   &Self::misdirected_writes, &Self::misdirected_writes, &Self::lost_disk};
    const std::uint64_t kind = below("focus-fault", 2 * kKinds.size());
    if (kind < kKinds.size()) (this->*kKinds[kind])();
    else if (below("focus-tears-headers", 3) == 0) torn_headers();
    sort_by_time(plan_.actions);
  }

 private:
  using Milliseconds = std::chrono::milliseconds;

  // Above the numbers of the leader faults, and below those of draw_wiped_member().
  std::uint32_t next_id() const { return 1000 + static_cast<std::uint32_t>(plan_.actions.size()); }
  std::uint64_t below(std::string_view purpose, std::uint64_t bound) { return decisions_.below(purpose, {next_id()}, bound); }
  base::Duration between(std::string_view purpose, base::Duration from, base::Duration to) {
    return decisions_.between(purpose, {next_id()}, from, to);
  }
  std::uint32_t any_member() { return static_cast<std::uint32_t>(below("focus-member", plan_.members)); }
  void set_rate(const std::string& name, std::uint64_t most) { plan_.rates[name] = most / 10 + below("focus-" + name, most - most / 10); }

  Action action_of(ActionKind kind, std::uint32_t member, base::Duration lasting_max) {
    Action action{.id = next_id(), .kind = kind, .member = member};
    action.at = between("focus-at", Milliseconds(2000), plan_.faults_until - Milliseconds(2000));
    action.lasting = between("focus-lasting", Milliseconds(1), lasting_max);
    return action;
  }

  // Restarts the member within two seconds after `at`.
  void add_restart(std::uint32_t member, base::Duration at) {
    Action restart =
        action_of(below("focus-killed", 2) == 0 ? ActionKind::process_kill : ActionKind::power_loss, member, Milliseconds(300));
    restart.at = at + between("focus-restart-after", Milliseconds(1), Milliseconds(2000));
    plan_.actions.push_back(restart);
  }

  void wrong_clocks() {
    for (std::uint32_t machine = 0; machine < machines_of(plan_); ++machine) {
      Action jump = action_of(ActionKind::wall_jump, machine, std::chrono::hours(30));
      jump.is_back = below("focus-back", 3) != 0;
      plan_.actions.push_back(jump);
    }
    Action drift = action_of(ActionKind::clock_drift, any_member(), Milliseconds(8000));
    drift.ppm = static_cast<std::int32_t>(below("focus-drift", 400'000)) - 200'000;
    plan_.actions.push_back(drift);
  }

  void bad_links() {
    set_rate("link.split", 900'000);
    set_rate("link.stall", 50'000);
    if (machines_of(plan_) > 1) set_rate("peer.corrupt", 30'000);
  }

  void few_descriptors() {
    set_rate("disk.no_descriptor", 100'000);
    const Action shortage = action_of(ActionKind::no_descriptors, any_member(), Milliseconds(3000));
    plan_.actions.push_back(shortage);
    add_restart(shortage.member, shortage.at);
  }

  // The kernel soon evicts the pages that hide them, and the member may restart on what is left.
  void misdirected_writes() {
    if (plan_.spares > 0) return;
    plan_.broken.clear();
    const std::uint32_t member = any_member();
    for (std::uint64_t left = 1 + below("focus-count", 3); left > 0; --left) {
      Action write = action_of(ActionKind::misdirected_write, member, Milliseconds(2000));
      write.part = static_cast<Part>(below("focus-part", kPartCount));
      plan_.actions.push_back(write);
      if (below("focus-restarts", 2) == 0) add_restart(member, write.at);
    }
  }

  // The member starts empty while all others are down.
  void lost_disk() {
    if (plan_.spares > 0 || voters_of(plan_) < 3) return;
    const Action wipe = action_of(ActionKind::lost_disk, any_member() % voters_of(plan_), Milliseconds(300));
    plan_.actions.push_back(wipe);
    for (const std::uint32_t other : all_others(plan_, wipe.member)) {
      Action outage = action_of(ActionKind::power_loss, other, Milliseconds(8000));
      outage.at = wipe.at;
      plan_.actions.push_back(outage);
    }
  }

  // A store changes its format version once, with its first volume. A crash at a random time would almost never tear that byte.
  void torn_headers() {
    plan_.rates["disk.mixed_write"] = 950'000;
    plan_.rates["disk.lost_sector"] = 50'000;
    plan_.rates["disk.torn_sector"] = 900'000;
    for (std::uint32_t member = 0; member < plan_.members; ++member) {
      Action crash{.id = next_id(), .kind = ActionKind::power_loss, .moment = Moment::new_format, .member = member};
      crash.at = between("focus-at", Milliseconds(500), Milliseconds(1500));
      crash.lasting = between("focus-lasting", Milliseconds(1), Milliseconds(300));
      plan_.actions.push_back(crash);
    }
  }

  io::sim::Decisions& decisions_;
  Plan& plan_;
};

}  // namespace

void draw_focused_fault(io::sim::Decisions& decisions, Plan& plan) { FocusedFaultDrawer(decisions, plan).draw(); }

}  // namespace sim
