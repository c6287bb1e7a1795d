#include "sim/node/scenario/member_program.h"

#include <utility>

#include "core/base/hash.h"
#include "sim/exemptions.h"
#include "sim/node/sizes/check_sizes.h"
#include "sim/node/sizes/sizes.h"

namespace sim::inline lockstep_internal {

namespace {

// Records one incarnation in twenty, independently of the others.
bool is_recorded(std::uint64_t seed, std::uint32_t member, std::uint64_t incarnation) {
  constexpr std::uint64_t kOneIn = 20;
  return base::mix64(seed, base::mix64(member, incarnation)) % kOneIn == 0;
}

std::unique_ptr<NamedClients> named_clients(const io::World& world, MemberSetup& setup) {
  CertificateOf certificates = setup.certificates();
  return certificates ? std::make_unique<NamedClients>(setup.world(world), std::move(certificates)) : nullptr;
}

}  // namespace

MemberProgram::MemberProgram(io::sim::Node& node, std::uint32_t machine, std::unique_ptr<MemberSetup> setup, MemberContext& context,
                             MemberHost& host)
    : node_(node),
      world_(node.world()),
      machine_(machine),
      context_(context),
      host_(host),
      setup_(std::move(setup)),
      named_clients_(named_clients(world_, *setup_)),
      member_world_(named_clients_ != nullptr ? named_clients_->world() : setup_->world(world_), member_name(machine), machine + 1,
                    members_speak_tls(context.plan)),
      tape_(is_recorded(context.plan.seed, machine, node.incarnation())
                ? std::make_unique<RecordedProcess>(member_world_.world(), machine, *setup_, context.findings, context.recorded)
                : nullptr),
      server_(server_world(), setup_->make_application(server_world()), *this) {
  context_.roster.on_begun(machine_);
  setup_->on_starting(server_);
  server_.start();
}

MemberProgram::~MemberProgram() {
  context_.upgrades.set_serving(machine_, false);
  context_.renewals.on_stopping(id_);
  if (tape_ != nullptr) tape_->end();
}

void MemberProgram::on_end_of_turn() {
  context_.renewals.on_stopping(id_);
  if (tape_ != nullptr) tape_->on_stop();
  server_.stop(*this);
}

void MemberProgram::on_ready() {
  context_.roster.on_served(machine_);
  context_.upgrades.set_serving(machine_, true);
  setup_->on_ready();
  host_.on_ready();
  context_.renewals.on_serving(id_);
  if (const auto period = renewal_period(context_.plan)) {
    // Members fill their recordings at about the same time.
    world_.clock.arm(timer_, world_.clock.now() + (*period - node_.host().now().since_start() % *period));
  }
}

// Planned restarts end with the faults, also those that still wait for their turn. Otherwise the cluster would not be idle afterwards.
bool MemberProgram::can_restart() const { return node_.host().now().since_start() < context_.plan.faults_until; }

void MemberProgram::on_timer() {
  if (!can_restart()) return;
  if (tape_ != nullptr) tape_->on_planned_restart();
  server_.plan_restart();
}

void MemberProgram::on_restart_permitted() {
  context_.renewals.on_permitted(id_);
  host_.on_restart_permitted();
}

void MemberProgram::on_repair_step(node::RepairStep step) {
  setup_->on_damaged();
  const RepairEvent event = step == node::RepairStep::store_damaged  ? RepairEvent::store_given_up
                            : step == node::RepairStep::store_fenced ? RepairEvent::store_fenced
                                                                     : RepairEvent::other;
  host_.on_repair(event, to_text(step));
}

// A member that failed to join had an outdated member list, and retries with a newer one, unless it is no longer meant to join.
void MemberProgram::on_failed(const base::Error& error) {
  if (error.code == base::Code::damaged) setup_->on_damaged();
  if (setup_->on_refused(error)) return host_.on_failed({base::Code::unavailable, error.detail});
  if (context_.upgrades.is_too_old(machine_, error) && context_.findings.exempt(Exemption::late_founder_upgraded))
    return host_.on_failed({base::Code::unavailable, error.detail});
  const Roster& roster = context_.roster;
  const bool is_joining = roster.group_to_join(machine_) && !roster.has_served(machine_);
  const bool is_about_the_group = error.code == base::Code::invalid || error.code == base::Code::unavailable;
  if (!is_joining || !is_about_the_group) return host_.on_failed(error);
  context_.findings.exempt(Exemption::failed_join_retried);
  if (roster.is_given_up(machine_)) return host_.on_removed();
  host_.on_failed({base::Code::unavailable, error.detail});
}

}  // namespace sim
