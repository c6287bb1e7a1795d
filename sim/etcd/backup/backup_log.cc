#include "sim/etcd/backup/backup_log.h"

#include <iterator>
#include <optional>

#include "core/api/maintenance.pb.h"
#include "core/api/membership.pb.h"
#include "core/etcd/command.h"
#include "core/node/group.h"
#include "core/node/parse.h"
#include "core/node/version.h"
#include "core/raft/configuration.h"
#include "core/replica/command.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

using ::etcd::CommandKind;
using node::parse;

template <typename List>
std::vector<std::string> texts_of(const List& list) {
  return {list.begin(), list.end()};
}

void publish(const membershippb::Member& member, BackedUpGroup& group) {
  if (group.removed.count(member.id()) > 0) return;
  const bool is_new = group.members.count(member.id()) == 0;
  BackedUpMember& known = group.members[member.id()];
  if (is_new) known = {texts_of(member.raft_attributes().peer_urls()), member.raft_attributes().is_learner()};
  known.name = member.member_attributes().name();
  known.client_urls = texts_of(member.member_attributes().client_urls());
}

}  // namespace

const BackedUpGroup& BackupLog::at(base::LogIndex index) const { return std::prev(states_.upper_bound(index))->second; }

void BackupLog::on_committed(const base::Entry& entry, bool is_refused) {
  if (entry.kind == base::EntryKind::empty || is_refused) return;
  BackedUpGroup next = states_.rbegin()->second;
  if (entry.kind == base::EntryKind::configuration) apply_configuration(entry.bytes(), next);
  else on_command(entry.bytes(), next);
  const BackedUpGroup& last = states_.rbegin()->second;
  const bool has_changed = next.members != last.members || next.removed != last.removed || next.alarms != last.alarms ||
                           next.cluster_version != last.cluster_version;
  if (has_changed) states_.emplace(entry.id.index, std::move(next));
}

void BackupLog::apply_configuration(std::string_view bytes, BackedUpGroup& group) {
  const base::Result<raft::Configuration> configuration = raft::decode_configuration(bytes);
  if (!configuration) return;  // another oracle reports this
  std::map<std::uint64_t, BackedUpMember> members;
  for (const raft::Member& one : configuration->members) {
    const base::Result<membershippb::Member> context = node::context_of(one);
    if (!context || group.removed.count(one.id.value()) > 0) continue;
    BackedUpMember& member = members[one.id.value()];
    const auto known = group.members.find(one.id.value());
    if (known != group.members.end()) member = known->second;
    member.peer_urls = texts_of(context->raft_attributes().peer_urls());
    member.is_learner = context->raft_attributes().is_learner();
  }
  for (const auto& [id, member] : group.members) {
    if (members.count(id) == 0) group.removed.insert(id);
  }
  group.members = std::move(members);
}

void BackupLog::on_command(std::string_view bytes, BackedUpGroup& group) const {
  const base::Result<replica::DecodedCommand> record = replica::decode_command(bytes);
  const std::optional<::etcd::CommandView> command = record ? ::etcd::decode_command(record->bytes) : std::nullopt;
  if (!command) return;
  if (command->kind == CommandKind::publish_member) {
    membershippb::Member member;
    if (parse(member, command->message)) publish(member, group);
  } else if (command->kind == CommandKind::set_cluster_version) {
    membershippb::ClusterVersionSetRequest version;
    const bool is_read = parse(version, command->message);
    if (is_read && (group.cluster_version.empty() || node::parse_version(group.cluster_version) < node::parse_version(version.ver()))) {
      group.cluster_version = version.ver();
    }
  } else if (command->kind == CommandKind::alarm) {
    etcdserverpb::AlarmRequest request;
    if (!parse(request, command->message) || request.alarm() == etcdserverpb::NONE) return;
    const std::pair<std::uint64_t, int> alarm{request.memberid(), request.alarm()};
    if (request.action() == etcdserverpb::AlarmRequest::ACTIVATE) group.alarms.insert(alarm);
    if (request.action() == etcdserverpb::AlarmRequest::DEACTIVATE) group.alarms.erase(alarm);
  }
}

}  // namespace sim::etcd
