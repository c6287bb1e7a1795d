#include "core/peer/member.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"

namespace peer::inline lockstep_internal {

namespace {
// How often and how long a member looks whether it reaches the others, before its first election.
constexpr base::Duration kLookInterval = std::chrono::milliseconds(50);
constexpr base::Duration kLookPatience = std::chrono::seconds(5);
}  // namespace

Member::Member(const io::World& world, replica::StateMachine& machine, replica::ReplicaListener& listener, Options options)
    : world_(world), network_(world_, options.lineage_guard), machine_(machine), listener_(listener), options_(std::move(options)) {}

Member::~Member() = default;

rpc::Server& Member::server() {
  ASSERT(stage_ == Stage::idle);
  if (server_ == nullptr) {
    server_ = std::make_unique<rpc::Server>(network_.server_world(), server_options(options_));
    transport_ = std::make_unique<Transport>(world_, options_, *server_, &network_);
    transport_->set_sightings(bootstrap_);
    bootstrap_.add_to(*server_);
  }
  return *server_;
}

replica::Replica& Member::replica() {
  ASSERT(replica_ != nullptr);
  return *replica_;
}

// --- start ------------------------------------------------------------------------------------------

void Member::start(replica::Options options, BootstrapOptions bootstrap) {
  ASSERT(stage_ == Stage::idle);
  ASSERT(done_ == nullptr);
  stage_ = Stage::checking;
  election_ticks_ = options.election_ticks;
  tick_interval_ = options.tick_interval;
  election_timeout_ = options.election_ticks * options.tick_interval;
  if (transport_ != nullptr) bootstrap_.start(options, std::move(bootstrap), *this);
  replica::ReplicaListener& events = *this;
  replica_ = std::make_unique<replica::Replica>(world_, std::move(options), machine_, transport_.get(), events);
  bootstrap_.report_to(replica_->disk_watch());
  if (transport_ == nullptr) on_checked({});
}

void Member::on_checked(const base::Status& status) {
  if (!status) return listener_.on_stopped(status.error());
  stage_ = Stage::booting;
  replica_->start();
}

void Member::on_started() {
  ASSERT(stage_ == Stage::booting);
  if (done_ != nullptr) return close();
  stage_ = Stage::running;
  if (transport_ != nullptr) {
    bootstrap_.on_started({replica_->identity().cluster, replica_->identity().member});
    set_group({});
  }
  listener_.on_started();
}

void Member::join(const std::map<base::MemberId, std::vector<io::Address>>& members, bool hastens_election) {
  ASSERT(stage_ > Stage::booting);
  // While it leaves it says goodbye to those whom it knows, and news of the others may still come.
  if (stage_ != Stage::running || transport_ == nullptr) return;
  set_group(members);
  const std::size_t others = members.size() - members.count(replica_->identity().member);
  if (!hastens_election || others == 0) return;
  enough_others_ = std::min<std::size_t>(others, 2);
  looks_until_ = world_.clock.now() + kLookPatience;
  look_for_others();
}

void Member::set_hello_listener(HelloListener* listener) {
  if (transport_ != nullptr) transport_->set_hello_listener(listener);
}

void Member::set_group(const std::map<base::MemberId, std::vector<io::Address>>& members) {
  const wal::Identity& identity = replica_->identity();
  transport_->set_group({identity.cluster, identity.member}, members);
}

void Member::look_for_others() {
  if (replica_->status().leader != base::MemberId::none) return;
  if (transport_->active_peer_count() >= enough_others_) return replica_->hasten_election(election_ticks_ - 2);
  const base::Instant next = world_.clock.now() + kLookInterval;
  if (next < looks_until_) world_.clock.arm(timer_, next);
}

void Member::on_leader(base::MemberId leader) {
  // Not at once: the replica is at work, and those who have not heard of the new leader yet still send it proposals, which it passes on.
  if (stage_ == Stage::handing_over && leader != base::MemberId::none && leader != replica_->identity().member) {
    is_handed_over_ = true;
    world_.clock.arm(timer_, world_.clock.now() + tick_interval_);
  }
  listener_.on_leader(leader);
}

// Not while this member leaves: it says goodbye to those whom it knows.
void Member::on_configuration() {
  if (stage_ == Stage::running) listener_.on_configuration();
}

void Member::on_timer() {
  switch (stage_) {
    case Stage::running: return look_for_others();
    case Stage::handing_over: return is_handed_over_ ? close() : hand_over();
    case Stage::idle:
    case Stage::checking:
    case Stage::booting:
    case Stage::stopped:
    case Stage::closing: ASSERT(false && "no operation is pending");
  }
}

// --- the end ----------------------------------------------------------------------------------------

void Member::on_stopped(const base::Error& why) {
  switch (std::exchange(stage_, Stage::stopped)) {
    case Stage::booting:
      if (done_ != nullptr) return close();
      break;
    case Stage::running:
      timer_.disarm();
      break;
    case Stage::handing_over:
      stage_ = Stage::handing_over;
      is_handed_over_ = true;
      return world_.clock.arm(timer_, world_.clock.now());
    case Stage::stopped: break;  // the tenant gave up first
    case Stage::idle:
    case Stage::checking:
    case Stage::closing: ASSERT(false && "a replica stops once, and not when it has been closed");
  }
  listener_.on_stopped(why);
}

void Member::fall_silent() {
  timer_.disarm();
  if (stage_ == Stage::running) stage_ = Stage::stopped;
  if (transport_ != nullptr) transport_->stop();
  server_.reset();
}

void Member::leave(io::Completion& done) {
  ASSERT(done_ == nullptr);
  done_ = &done;
  switch (stage_) {
    case Stage::idle:
    case Stage::checking:
      stage_ = Stage::closing;
      fall_silent();
      if (bootstrap_.stop(*this)) world_.loop.on_next_turn(hook_);
      return;
    case Stage::booting: return;  // it cannot be called back: on_started() or on_stopped() goes on
    case Stage::running: return hand_over();
    case Stage::stopped: return close();
    case Stage::handing_over:
    case Stage::closing: ASSERT(false && "a member leaves only once");
  }
}

// One after the other is asked, for a successor may stop as well. Whoever has heard of its campaign is deaf to a question that this member
// asks as the leader of before, so they do not get into each other's way.
void Member::hand_over() {
  const base::Instant now = world_.clock.now();
  const bool leads = replica_->status().role == raft::Role::leader;
  if (std::exchange(stage_, Stage::handing_over) == Stage::running) {
    if (!leads) return close();
    next_asked_at_ = now;
    hands_over_until_ = now + election_timeout_;
  }
  if (now >= hands_over_until_) return close();
  if (leads && now >= next_asked_at_) {
    const base::MemberId successor = replica_->successor(asked_);
    if (successor == base::MemberId::none) return close();
    asked_.insert(successor);
    next_asked_at_ = now + 2 * tick_interval_;
    world_.observer.log(io::Level::info, "leadership transfer starting",
                        {{"transferee-member-id", std::string_view(base::to_text(successor))}});
    replica_->transfer_leadership(successor);
  }
  world_.clock.arm(timer_, now + tick_interval_);
}

void Member::close() {
  stage_ = Stage::closing;
  fall_silent();
  replica_->close(*this);
}

void Member::complete(base::Status status) {
  if (stage_ == Stage::checking) return on_checked(status);
  if (closed_) closed_ = std::move(status);
  if (bootstrap_.stop(*this)) done_->complete(closed_);
}

void Member::on_end_of_turn() { done_->complete({}); }

}  // namespace peer
