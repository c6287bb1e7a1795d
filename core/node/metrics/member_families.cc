#include <optional>
#include <string>
#include <string_view>

#include "core/node/errors.h"
#include "core/node/metrics/families.h"
#include "core/node/request/quota.h"
#include "core/node/version.h"
#include "io/measure_list.h"

namespace node::inline lockstep_internal {

namespace {

std::string word_of(bool is_so) { return is_so ? "true" : "false"; }

// For two errors, etcd's label differs from the text that the client receives.
std::string promotion_reason(const std::string& error) {
  if (error == wire_error(ErrorId::member_not_found).text) return "membership: ID not found";
  if (error == wire_error(ErrorId::member_not_learner).text) return "membership: can only promote a learner member";
  return error;
}

void add_consensus(MetricsText& text, const Context& context) {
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

void add_requests(MetricsText& text, const Context& context) {
  const io::Measures& measures = context.world.observer.measures();
  for (const auto& [kind, times] : measures.of(io::TimedByKind::request)) {
    text.times("etcd_server_request_duration_seconds", "Latency of client requests, by request type.", times, std::chrono::seconds(1),
               {{"success", word_of(kind.second)}, {"type", std::string(context.machine.name_of_command(kind.first))}});
  }
  for (const auto& [kind, times] : measures.of(io::TimedByKind::apply)) {
    text.times("etcd_server_apply_duration_seconds", "Time to apply a Raft log entry, by operation.", times, std::chrono::seconds(1),
               {{"op", std::string(context.machine.name_of_command(kind.first))}, {"success", word_of(kind.second)}, {"version", "v3"}});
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

void add_member_families(MetricsText& text, const Context& context) {
  add_consensus(text, context);
  add_requests(text, context);
  add_health(text, context.world.observer.measures());
  text.gauge("etcd_server_id", "This member's ID, in the server_id label.", 1,
             {{"server_id", base::to_text(context.replica.identity().member)}});
  text.gauge("etcd_server_version", "The etcd version that this member reports to clients, in the server_version label.", 1,
             {{"server_version", std::string(kEtcdVersion)}});
  text.gauge("etcd_server_quota_backend_bytes", "Storage quota in bytes.", context.quota == nullptr ? 0 : context.quota->bytes());
  for (const auto& [alarm, stored] : context.machine.alarms().all()) {
    text.gauge("etcd_debugging_server_alarms", "1 for each active alarm.", 1,
               {{"alarm_type", etcdserverpb::AlarmType_Name(alarm.first)}, {"server_id", base::to_text(alarm.second)}});
  }
}

}  // namespace node
