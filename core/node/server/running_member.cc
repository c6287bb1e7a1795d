#include "core/node/server/running_member.h"

#include <cstdint>

#include "core/node/cluster/level_monitor.h"
#include "core/node/maintenance/state_check.h"
#include "core/node/metrics/descriptor_watch.h"

namespace node::inline lockstep_internal {

namespace {

// Peers keep the connection to a removed member for this long, so that it learns of its removal (etcd server.go).
constexpr base::Duration kRemovedGracePeriod = std::chrono::seconds(3);

bool is_learner(const raft::Configuration& configuration, base::MemberId id) {
  const raft::Member* const member = configuration.find(id);
  return member != nullptr && member->is_learner;
}

}  // namespace

RunningMember::RunningMember(const MemberParts& parts, Application& application, peer::Member& member, io::Callback on_removed)
    : replica_(parts.replica),
      on_removed_(on_removed),
      peer_group_(parts.world, member, &parts.machine, kRemovedGracePeriod),
      membership_(parts.world, parts.config, replica_, parts.machine, parts.links),
      group_watch_(parts.world, parts.config.election_timeout, replica_, parts.leadership, peer_group_, *this),
      application_(application.run(parts)),
      context_(application_->context()),
      quota_(context_),
      cluster_context_{context_, membership_},
      alarm_for_others_(context_),
      tasks_(application_->make_tasks()) {
  context_.application = application_.get();
  context_.is_learner = is_learner(replica_.configuration(), replica_.identity().member);
  context_.quota = &quota_;
  tasks_.push_back(std::make_unique<LevelMonitor>(context_));
  tasks_.push_back(std::make_unique<StateCheck>(context_));
  tasks_.push_back(make_descriptor_watch(context_));
  peer_group_.begin(parts.config.initial_election_tick_advance);  // behaviour reference §9
  group_watch_.start();
  for (const auto& task : tasks_) task->start();
}

void RunningMember::on_leader(base::MemberId leader) {
  for (const auto& task : tasks_) task->on_leader(leader);
  membership_.look();
  application_->on_leader(leader);
}

void RunningMember::on_group() {
  quota_.on_group();
  peer_group_.follow();
  for (const auto& task : tasks_) task->on_group();
  group_watch_.follow();
  membership_.look();
  const base::MemberId self = replica_.identity().member;
  if (replica_.settled_configuration().find(self) != nullptr) context_.is_learner = is_learner(replica_.settled_configuration(), self);
}

void RunningMember::stop() {
  context_.is_stopping = true;
  application_->stop();
  peer_group_.stop();
  group_watch_.stop();
  for (const auto& task : tasks_) task->stop();
  alarm_for_others_.stop();
}

void RunningMember::refuse_requests() {
  context_.is_stopped = true;
  membership_.stop();
  application_->refuse_requests();
}

}  // namespace node
