#include <string>

#include "core/node/metrics/families.h"

namespace node::inline lockstep_internal {

namespace {

void add_snapshots_sent(MetricsText& text, const io::Transfers& snapshots, const MetricLabels& to) {
  if (snapshots.complete_count() > 0) {
    text.counter("etcd_network_snapshot_send_success", "Snapshots sent successfully to a peer.", snapshots.complete_count(), to);
    text.times("etcd_network_snapshot_send_total_duration_seconds", "Time to send a snapshot to a peer.", snapshots.took(),
               std::chrono::seconds(1), to);
  }
  if (snapshots.failure_count() > 0) {
    text.counter("etcd_network_snapshot_send_failures", "Snapshots that could not be sent to a peer.", snapshots.failure_count(), to);
  }
  if (snapshots.has_begun())
    text.gauge("etcd_network_snapshot_send_inflights_total", "Snapshots being sent to a peer.", snapshots.is_under_way(), to);
}

void add_snapshots_received(MetricsText& text, const io::Transfers& snapshots, const MetricLabels& from) {
  if (snapshots.complete_count() > 0) {
    text.counter("etcd_network_snapshot_receive_success", "Snapshots received successfully from a peer.", snapshots.complete_count(), from);
    text.times("etcd_network_snapshot_receive_total_duration_seconds", "Time to receive a snapshot from a peer.", snapshots.took(),
               std::chrono::seconds(1), from);
  }
  if (snapshots.failure_count() > 0) {
    text.counter("etcd_network_snapshot_receive_failures", "Snapshots from a peer that were not received completely.",
                 snapshots.failure_count(), from);
  }
  if (snapshots.has_begun()) {
    text.gauge("etcd_network_snapshot_receive_inflights_total", "Snapshots being received from a peer.", snapshots.is_under_way(), from);
  }
}

}  // namespace

void add_peer_families(MetricsText& text, const Context& context) {
  const base::MemberId self = context.replica.identity().member;
  for (const raft::Member& member : context.replica.configuration().members) {
    const MetricLabels both = {{"Local", base::to_text(self)}, {"Remote", base::to_text(member.id)}};
    text.gauge("etcd_network_known_peers", "1 for each current member of the cluster.", 1, both);
    if (member.id == self) continue;
    const bool is_active = context.links != nullptr && context.links->active_since(member.id).has_value();
    text.gauge("etcd_network_active_peers", "1 if the peer is responding, otherwise 0.", is_active, both);
  }
  for (const base::MemberId removed : context.machine.members().removed()) {
    if (context.replica.configuration().find(removed) != nullptr) continue;
    text.gauge("etcd_network_known_peers", "1 for each current member of the cluster.", 0,
               {{"Local", base::to_text(self)}, {"Remote", base::to_text(removed)}});
  }
  for (const auto& [member, measures] : context.world.observer.measures().peers()) {
    const MetricLabels to = {{"To", base::to_text(member)}};
    const MetricLabels from = {{"From", base::to_text(member)}};
    if (measures.disconnects > 0) {
      text.counter("etcd_network_disconnected_peers_total", "Connections to a peer that were lost.", measures.disconnects,
                   {{"Local", base::to_text(self)}, {"Remote", base::to_text(member)}});
    }
    if (measures.sent_bytes > 0) text.counter("etcd_network_peer_sent_bytes_total", "Bytes sent to a peer.", measures.sent_bytes, to);
    if (measures.received_bytes > 0) {
      text.counter("etcd_network_peer_received_bytes_total", "Bytes received from a peer.", measures.received_bytes, from);
    }
    if (measures.send_failures > 0) {
      text.counter("etcd_network_peer_sent_failures_total", "Messages that could not be sent to a peer.", measures.send_failures, to);
    }
    if (measures.receive_failures > 0) {
      text.counter("etcd_network_peer_received_failures_total", "Invalid messages received from a peer.", measures.receive_failures, from);
    }
    if (measures.round_trip.count() > 0) {
      text.times("etcd_network_peer_round_trip_time_seconds", "Round-trip time of pings to a peer.", measures.round_trip,
                 std::chrono::seconds(1), to);
    }
    add_snapshots_sent(text, measures.sent_snapshots, to);
    add_snapshots_received(text, measures.received_snapshots, from);
  }
}

}  // namespace node
