#include "core/etcd/server/running_member.h"

#include <cstdint>

namespace etcd {

namespace {

// Peers keep the connection to a removed member for this long, so that it learns of its removal (etcd server.go).
constexpr base::Duration kRemovedGracePeriod = std::chrono::seconds(3);

bool is_learner(const raft::Configuration& configuration, base::MemberId id) {
  const raft::Member* const member = configuration.find(id);
  return member != nullptr && member->is_learner;
}

// Client stream IDs are odd. Returns the first ID such that `calls` IDs remain.
std::int32_t first_stream_id(std::uint64_t calls) {
  return static_cast<std::int32_t>(INT32_MAX - 2 * (static_cast<std::int64_t>(calls) - 1));
}

}  // namespace

RunningMember::RunningMember(const io::World& world, const ServerConfig& config, peer::Member& member, StateMachine& machine,
                             RequestTimeouts& timeouts, Leadership& leadership, Listener& listener)
    : replica_(member.replica()),
      listener_(listener),
      peer_group_(world, member, machine, kRemovedGracePeriod),
      membership_(world, config, replica_, machine, member.transport()),
      group_watch_(world, config.election_timeout, replica_, leadership, peer_group_, *this),
      callers_(world, config, machine),
      context_{world,
               config,
               replica_,
               machine,
               timeouts,
               leadership,
               member.transport(),
               listener,
               world.loop,
               callers_,
               is_learner(replica_.configuration(), replica_.identity().member)},
      quota_(context_),
      cluster_context_{context_, membership_},
      lessor_(world, config, replica_, machine, timeouts),
      leader_channel_(world, leadership, replica_, first_stream_id(config.tuning.renewals_per_connection)),
      lease_context_{context_, lessor_, leader_channel_},
      alarm_for_others_(context_),
      tasks_(context_) {
  context_.quota = &quota_;
  peer_group_.begin(config.initial_election_tick_advance);  // behaviour reference §9
  group_watch_.start();
  tasks_.start();
}

void RunningMember::on_leader(base::MemberId leader) {
  tasks_.on_leader(leader);
  membership_.look();
  lessor_.on_leader(leader);
}

void RunningMember::on_group() {
  quota_.on_group();
  peer_group_.follow();
  tasks_.on_group();
  group_watch_.follow();
  membership_.look();
  const base::MemberId self = replica_.identity().member;
  if (replica_.settled_configuration().find(self) != nullptr) context_.is_learner = is_learner(replica_.settled_configuration(), self);
}

void RunningMember::stop() {
  context_.is_stopping = true;
  peer_group_.stop();
  group_watch_.stop();
  tasks_.stop();
  alarm_for_others_.stop();
}

void RunningMember::refuse_requests() {
  context_.is_stopped = true;
  membership_.stop();
  lessor_.stop();
}

}  // namespace etcd
