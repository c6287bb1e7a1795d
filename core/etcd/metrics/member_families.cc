#include <optional>
#include <string>
#include <string_view>

#include "core/etcd/command.h"
#include "core/etcd/errors.h"
#include "core/etcd/metrics/families.h"
#include "core/etcd/request/quota.h"
#include "core/etcd/request/timed_reads.h"
#include "core/etcd/version.h"

namespace etcd {

namespace {

// As etcd names the messages of its log; those that only ours has are named likewise.
std::string_view name_of_command(std::uint8_t kind) {
  switch (static_cast<CommandKind>(kind)) {
    case CommandKind::put: return "Put";
    case CommandKind::delete_range: return "DeleteRange";
    case CommandKind::publish_member: return "ClusterMemberAttrSet";
    case CommandKind::txn: return "Txn";
    case CommandKind::compact: return "Compaction";
    case CommandKind::set_cluster_version: return "ClusterVersionSet";
    case CommandKind::lease_grant: return "LeaseGrant";
    case CommandKind::lease_revoke: return "LeaseRevoke";
    case CommandKind::lease_checkpoint: return "LeaseCheckpoint";
    case CommandKind::raise_level: return "FeatureLevelSet";
    case CommandKind::alarm: return "Alarm";
    case CommandKind::auth_enable: return "AuthEnable";
    case CommandKind::auth_disable: return "AuthDisable";
    case CommandKind::user_add: return "AuthUserAdd";
    case CommandKind::user_delete: return "AuthUserDelete";
    case CommandKind::user_change_password: return "AuthUserChangePassword";
    case CommandKind::user_grant_role: return "AuthUserGrantRole";
    case CommandKind::user_revoke_role: return "AuthUserRevokeRole";
    case CommandKind::role_add: return "AuthRoleAdd";
    case CommandKind::role_delete: return "AuthRoleDelete";
    case CommandKind::role_grant_permission: return "AuthRoleGrantPermission";
    case CommandKind::role_revoke_permission: return "AuthRoleRevokePermission";
    case CommandKind::login: return "Authenticate";
    case CommandKind::downgrade: return "DowngradeInfoSet";
  }
  return "Unknown";
}

std::string_view name_of_request(std::uint8_t kind) {
  if (kind == static_cast<std::uint8_t>(TimedRead::range)) return "Range";
  if (kind == static_cast<std::uint8_t>(TimedRead::txn)) return "ReadonlyTxn";
  return name_of_command(kind);
}

std::string word_of(bool is_so) { return is_so ? "true" : "false"; }

// For two errors, etcd's label differs from the text that the client receives.
std::string promotion_reason(const std::string& error) {
  if (error == wire_error(ErrorId::member_not_found).text) return "membership: ID not found";
  if (error == wire_error(ErrorId::member_not_learner).text) return "membership: can only promote a learner member";
  return error;
}

void add_consensus(MetricsText& text, const ServiceContext& context) {
  const replica::Status replica = context.replica.status();
  const base::MemberId self = context.replica.identity().member;
  const io::Measures& measures = context.world.observer.measures();
  text.gauge("etcd_server_has_leader", "Whether a leader is known.", replica.leader != base::MemberId::none);
  text.gauge("etcd_server_is_leader", "Whether this member leads.", replica.leader == self);
  text.gauge("etcd_server_is_learner", "Whether this member has no vote.", context.is_learner);
  text.counter("etcd_server_leader_changes_seen_total", "Leaders that followed another one.", context.leadership.changes());
  text.counter("etcd_server_heartbeat_send_failures_total", "Heartbeats of this leader that went late, for each member that waited.",
               measures.of(io::Count::late_heartbeats));
  text.gauge("etcd_server_proposals_committed_total", "Entries of the log that are committed.", replica.committed.value());
  text.gauge("etcd_server_proposals_applied_total", "Entries of the log that are applied.", replica.applied.value());
  text.gauge("etcd_server_proposals_pending", "Proposals that wait to be applied.", context.replica.waiting_count());
  text.counter("etcd_server_proposals_failed_total", "Proposals whose clients were told an error.",
               measures.of(io::Count::failed_proposals));
  text.counter("etcd_server_slow_read_indexes_total", "Questions up to where to read that were asked again, or given up.",
               measures.of(io::Count::slow_read_indexes));
  text.counter("etcd_server_read_indexes_failed_total", "Such questions that another leader has ended.",
               measures.of(io::Count::failed_read_indexes));
  text.gauge("etcd_server_snapshot_apply_in_progress_total", "Whether the store of a leader's snapshot takes the place of this member's.",
             context.replica.is_installing());
  text.counter("etcd_server_learner_promote_successes", "Learners that got a vote, while this member led.",
               measures.of(io::Count::promotions));
  for (const auto& [words, count] : measures.of(io::Tallied::refused_promotions).counts()) {
    text.counter("etcd_server_learner_promote_failures", "Learners that got none, while this member led.", count,
                 {{"Reason", promotion_reason(words[0])}});
  }
}

void add_requests(MetricsText& text, const ServiceContext& context) {
  const io::Measures& measures = context.world.observer.measures();
  for (const auto& [kind, times] : measures.of(io::TimedByKind::request)) {
    text.times("etcd_server_request_duration_seconds", "How long clients wait for an answer, by what they ask.", times,
               std::chrono::seconds(1), {{"success", word_of(kind.second)}, {"type", std::string(name_of_request(kind.first))}});
  }
  for (const auto& [kind, times] : measures.of(io::TimedByKind::apply)) {
    text.times("etcd_server_apply_duration_seconds", "How long it takes to apply an entry of the log, by what it does.", times,
               std::chrono::seconds(1),
               {{"op", std::string(name_of_command(kind.first))}, {"success", word_of(kind.second)}, {"version", "v3"}});
  }
  for (const bool is_good : {false, true}) {
    const io::Histogram& times = measures.of(is_good ? io::Timed::range : io::Timed::failed_range);
    if (times.count() == 0) continue;
    text.times("etcd_server_range_duration_seconds", "How long it takes to read a range of keys, once it may be read.", times,
               std::chrono::seconds(1), {{"success", word_of(is_good)}});
  }
  text.counter("etcd_server_slow_apply_total", "Entries and reads that took longer than --warning-apply-duration.",
               measures.of(io::Count::slow_applies));
  for (const auto& [words, count] : measures.of(io::Tallied::client_requests).counts()) {
    text.counter("etcd_server_client_requests_total", "Requests, by the version that the client says it has.", count,
                 {{"client_api_version", words[1]}, {"type", words[0]}});
  }
}

void add_health(MetricsText& text, const io::Measures& measures) {
  text.counter("etcd_server_health_success", "How often /health has said that this member is well.",
               measures.of(io::Count::healthy_answers));
  text.counter("etcd_server_health_failures", "How often it has said that it is not.", measures.of(io::Count::unhealthy_answers));
  for (const auto& [words, is_good] : measures.of(io::Tallied::health).counts()) {
    text.gauge("etcd_server_healthcheck", "What the last check of that kind has found.", is_good, {{"name", words[1]}, {"type", words[0]}});
  }
  for (const auto& [words, count] : measures.of(io::Tallied::health_checks).counts()) {
    text.counter("etcd_server_healthchecks_total", "Checks for /livez and /readyz.", count,
                 {{"name", words[1]}, {"status", words[2]}, {"type", words[0]}});
  }
}

}  // namespace

void add_member_families(MetricsText& text, const ServiceContext& context) {
  add_consensus(text, context);
  add_requests(text, context);
  add_health(text, context.world.observer.measures());
  text.gauge("etcd_server_id", "The id of this member.", 1, {{"server_id", base::to_text(context.replica.identity().member)}});
  text.gauge("etcd_server_version", "Which etcd this member is to its clients.", 1, {{"server_version", std::string(kEtcdVersion)}});
  if (const std::optional<Version> cluster = parse_version(context.machine.members().cluster_version())) {
    const std::string version = std::to_string(cluster->major) + "." + std::to_string(cluster->minor);
    text.gauge("etcd_cluster_version", "What the members have agreed on.", 1, {{"cluster_version", version}});
  }
  text.gauge("etcd_server_quota_backend_bytes", "The most that the store may hold.", context.quota == nullptr ? 0 : context.quota->bytes());
  for (const FeatureGate& gate : context.config.feature_gates) {
    text.gauge("etcd_server_feature_enabled", "Whether a feature gate is on.", gate.is_enabled,
               {{"name", gate.name}, {"stage", gate.stage}});
  }
  for (const auto& [alarm, stored] : context.machine.alarms().all()) {
    text.gauge("etcd_debugging_server_alarms", "Alarms that are active.", 1,
               {{"alarm_type", etcdserverpb::AlarmType_Name(alarm.first)}, {"server_id", base::to_text(alarm.second)}});
  }
  text.gauge("etcd_debugging_auth_revision", "The revision of users and roles.", context.machine.users().revision());
}

}  // namespace etcd
