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

// etcd's names for its log commands. Commands that only Lockstep has are named in the same style.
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
  text.gauge("etcd_server_has_leader", "1 if this member knows a leader, otherwise 0.", replica.leader != base::MemberId::none);
  text.gauge("etcd_server_is_leader", "1 if this member is the leader, otherwise 0.", replica.leader == self);
  text.gauge("etcd_server_is_learner", "1 if this member is a learner, otherwise 0.", context.is_learner);
  text.counter("etcd_server_leader_changes_seen_total", "Leader changes seen by this member.", context.leadership.changes());
  text.counter("etcd_server_heartbeat_send_failures_total", "Heartbeats that this member sent late as leader, counted once per follower.",
               measures.of(io::Count::late_heartbeats));
  text.gauge("etcd_server_proposals_committed_total", "Index of the last committed Raft log entry.", replica.committed.value());
  text.gauge("etcd_server_proposals_applied_total", "Index of the last applied Raft log entry.", replica.applied.value());
  text.gauge("etcd_server_proposals_pending", "Proposals waiting to be applied.", context.replica.waiting_count());
  text.counter("etcd_server_proposals_failed_total", "Proposals that returned an error to the client.",
               measures.of(io::Count::failed_proposals));
  text.counter("etcd_server_slow_read_indexes_total", "Read index requests that were retried or timed out.",
               measures.of(io::Count::slow_read_indexes));
  text.counter("etcd_server_read_indexes_failed_total", "Read index requests that failed because the leader changed.",
               measures.of(io::Count::failed_read_indexes));
  text.gauge("etcd_server_snapshot_apply_in_progress_total", "1 while this member installs a snapshot from the leader, otherwise 0.",
             context.replica.is_installing());
  text.counter("etcd_server_learner_promote_successes", "Successful learner promotions while this member was leader.",
               measures.of(io::Count::promotions));
  for (const auto& [words, count] : measures.of(io::Tallied::refused_promotions).counts()) {
    text.counter("etcd_server_learner_promote_failures", "Failed learner promotions while this member was leader.", count,
                 {{"Reason", promotion_reason(words[0])}});
  }
}

void add_requests(MetricsText& text, const ServiceContext& context) {
  const io::Measures& measures = context.world.observer.measures();
  for (const auto& [kind, times] : measures.of(io::TimedByKind::request)) {
    text.times("etcd_server_request_duration_seconds", "Latency of client requests, by request type.", times, std::chrono::seconds(1),
               {{"success", word_of(kind.second)}, {"type", std::string(name_of_request(kind.first))}});
  }
  for (const auto& [kind, times] : measures.of(io::TimedByKind::apply)) {
    text.times("etcd_server_apply_duration_seconds", "Time to apply a Raft log entry, by operation.", times, std::chrono::seconds(1),
               {{"op", std::string(name_of_command(kind.first))}, {"success", word_of(kind.second)}, {"version", "v3"}});
  }
  for (const bool is_good : {false, true}) {
    const io::Histogram& times = measures.of(is_good ? io::Timed::range : io::Timed::failed_range);
    if (times.count() == 0) continue;
    text.times("etcd_server_range_duration_seconds", "Time to read a key range, excluding the wait for the read index.", times,
               std::chrono::seconds(1), {{"success", word_of(is_good)}});
  }
  text.counter("etcd_server_slow_apply_total", "Applied entries and reads that took longer than --warning-apply-duration.",
               measures.of(io::Count::slow_applies));
  for (const auto& [words, count] : measures.of(io::Tallied::client_requests).counts()) {
    text.counter("etcd_server_client_requests_total", "Client requests, by the API version that the client reports.", count,
                 {{"client_api_version", words[1]}, {"type", words[0]}});
  }
}

void add_health(MetricsText& text, const io::Measures& measures) {
  text.counter("etcd_server_health_success", "Requests to /health that reported this member healthy.",
               measures.of(io::Count::healthy_answers));
  text.counter("etcd_server_health_failures", "Requests to /health that reported this member unhealthy.",
               measures.of(io::Count::unhealthy_answers));
  for (const auto& [words, is_good] : measures.of(io::Tallied::health).counts()) {
    text.gauge("etcd_server_healthcheck", "Last result of each /livez and /readyz check: 1 for success, 0 for failure.", is_good,
               {{"name", words[1]}, {"type", words[0]}});
  }
  for (const auto& [words, count] : measures.of(io::Tallied::health_checks).counts()) {
    text.counter("etcd_server_healthchecks_total", "Checks run for /livez and /readyz, by result.", count,
                 {{"name", words[1]}, {"status", words[2]}, {"type", words[0]}});
  }
}

}  // namespace

void add_member_families(MetricsText& text, const ServiceContext& context) {
  add_consensus(text, context);
  add_requests(text, context);
  add_health(text, context.world.observer.measures());
  text.gauge("etcd_server_id", "This member's ID, in the server_id label.", 1,
             {{"server_id", base::to_text(context.replica.identity().member)}});
  text.gauge("etcd_server_version", "The etcd version that this member reports to clients, in the server_version label.", 1,
             {{"server_version", std::string(kEtcdVersion)}});
  if (const std::optional<Version> cluster = parse_version(context.machine.members().cluster_version())) {
    const std::string version = std::to_string(cluster->major) + "." + std::to_string(cluster->minor);
    text.gauge("etcd_cluster_version", "The cluster version, in the cluster_version label.", 1, {{"cluster_version", version}});
  }
  text.gauge("etcd_server_quota_backend_bytes", "Storage quota in bytes.", context.quota == nullptr ? 0 : context.quota->bytes());
  for (const FeatureGate& gate : context.config.feature_gates) {
    text.gauge("etcd_server_feature_enabled", "1 if the feature gate is enabled, otherwise 0.", gate.is_enabled,
               {{"name", gate.name}, {"stage", gate.stage}});
  }
  for (const auto& [alarm, stored] : context.machine.alarms().all()) {
    text.gauge("etcd_debugging_server_alarms", "1 for each active alarm.", 1,
               {{"alarm_type", etcdserverpb::AlarmType_Name(alarm.first)}, {"server_id", base::to_text(alarm.second)}});
  }
  text.gauge("etcd_debugging_auth_revision", "Current revision of the auth store (users and roles).", context.machine.users().revision());
}

}  // namespace etcd
