// sim/etcd/sizes/sizes.h: the sizes and delays that an etcd member has besides those of every node (sim/node/sizes/sizes.h).
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/result.h"
#include "core/etcd/config.h"
#include "io/sim/decisions.h"
#include "sim/node/sizes/sizes.h"
#include "sim/plan/plan.h"

namespace sim::etcd::inline lockstep_internal {

using sim::draw_group_sizes;

// Adds etcd's sizes to plan.sizes.
void draw_etcd_sizes(io::sim::Decisions& decisions, Plan& plan);
// Adds the node's sizes too.
void draw_sizes(io::sim::Decisions& decisions, Plan& plan);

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
base::Duration watch_notify_interval(const Plan& plan);

// Has some of the clients that ask for keys and values do so in JSON, and those that watch. Requires: these are drawn, and no others yet.
void draw_json_clients(io::sim::Decisions& decisions, Plan& plan);
bool speaks_json(const Plan& plan, std::uint32_t client);
// Likewise with gzip.
void draw_gzip_clients(io::sim::Decisions& decisions, Plan& plan);
bool speaks_gzip(const Plan& plan, std::uint32_t client);

// invalid when the plan names a size that this version does not know, and when a member could not have such sizes together.
base::Status use_sizes(const Plan& plan, ::etcd::ServerConfig& config);

}  // namespace sim::etcd
