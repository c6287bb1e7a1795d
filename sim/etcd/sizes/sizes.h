// sim/etcd/sizes/sizes.h: the member's sizes and delays that a plan names, small enough that every run fills segments,
// batches and bounds many times.
#pragma once

#include <optional>

#include "core/base/result.h"
#include "core/etcd/config.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::etcd {

// Fills plan.sizes.
void draw_sizes(io::sim::Decisions& decisions, Plan& plan);

// Adds what matters to several members: how fast they notice that one is gone, how long clients have patience, and how much of the log is
// kept for those who lag.
void draw_group_sizes(io::sim::Decisions& decisions, Plan& plan);
// Behind that, for a drill: elections take half a second, and clients go elsewhere within three.
void draw_quick_elections(io::sim::Decisions& decisions, Plan& plan);
// Likewise: the few writes of a drill fill segments, and leave a member behind that is away for a round or two.
void draw_short_log(io::sim::Decisions& decisions, Plan& plan);
base::Duration election_timeout_of(const Plan& plan);  // requires: draw_group_sizes()

// And what matters to a group that changes: how the members are told to take changes, and what the operators leave.
// Requires: members is set.
void draw_change_rules(io::sim::Decisions& decisions, Plan& plan);

// And what matters to those who watch: what the members read of history at a time and leave unsent, how often they say that nothing happens,
// and how much watchers let come before they read. Requires: the other sizes are drawn.
void draw_watch_sizes(io::sim::Decisions& decisions, Plan& plan);

// And what matters to those who have leases: whether and how often the members write down what remains of them.
void draw_lease_sizes(io::sim::Decisions& decisions, Plan& plan);

// And what matters to users: how soon their tokens run out.
void draw_token_ttl(io::sim::Decisions& decisions, Plan& plan);
bool has_token_ttl(const Plan& plan);  // so it has users
std::uint64_t signing_of(const Plan& plan);  // a Signing of auth/signed_tokens.h

// What may come on the stream of a client that watches and does not read, if the plan says so.
std::optional<std::uint64_t> watch_window_bytes(const Plan& plan);

// Operators remove no voter that leaves fewer.
std::uint64_t voters_min(const Plan& plan);

// TLS secures what members tell each other.
bool members_speak_tls(const Plan& plan);

// Has some of the clients that ask for keys and values do so in JSON, and those that watch. Requires: these are drawn, and no others yet.
void draw_json_clients(io::sim::Decisions& decisions, Plan& plan);
bool speaks_json(const Plan& plan, std::uint32_t client);
// Likewise with gzip.
void draw_gzip_clients(io::sim::Decisions& decisions, Plan& plan);
bool speaks_gzip(const Plan& plan, std::uint32_t client);

// How long a client waits for an answer, if the plan says so.
std::optional<base::Duration> client_timeout(const Plan& plan);

// invalid when the plan names a size that this version does not know, and when a member could not have such sizes together.
base::Status use_sizes(const Plan& plan, ::etcd::ServerConfig& config);

}  // namespace sim::etcd
