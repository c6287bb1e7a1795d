// core/node/config.h: the settings of a member, whatever it replicates.
//
// Names and defaults are those of etcd's flags (behaviour reference §11.1). This is a plain struct, so the daemon and the simulator fill the
// same one. The code that fills it has already resolved URLs to addresses.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/node/level.h"
#include "core/node/repairs.h"
#include "core/node/tuning.h"
#include "io/network.h"

namespace node::inline lockstep_internal {

// One `name=url` group of --initial-cluster; a name that is repeated there adds URLs here.
struct InitialMember {
  std::string name;
  std::vector<std::string> peer_urls;
  bool is_learner = false;  // no flag says so: for groups that are put together by hand
};

// --enable-distributed-tracing and what belongs to it (tracing/span_exporter.h).
struct TracingConfig {
  bool is_enabled = false;
  io::Address collector{"localhost", 4317};
  std::string service_name = "etcd";
  std::string instance_id;
  std::uint32_t samples_per_million = 0;  // the sampling rate for calls without a trace context
};

// Whether Server::plan_restart() may be called, and whether the other voters must then be a quorum.
enum class PlannedRestarts : std::uint8_t { off, with_quorum, even_without_quorum };

class GatewayObserver;
class ProcessMonitor;
class ProcessTools;

struct Config {
  std::string name = "default";

  std::vector<io::Address> listen_client;   // at least one; port 0 picks a free one
  std::vector<io::Address> listen_http;     // for pages and the JSON gateway alone; given any, the ones above are for gRPC alone
  std::vector<io::Address> listen_interim;  // for clients too; given any, listen_client is closed until the application opens it
  std::vector<io::Address> listen_metrics;  // for the pages that watch over a member: metrics and health
  std::vector<io::Address> listen_peer;     // may be empty in a cluster of one member
  std::optional<io::Address> admin_socket;  // serves all that clients can request; the member also runs if it cannot listen there
  std::vector<std::string> advertise_client_urls = {"http://localhost:2379"};

  // Bootstrap only: a member that has a log takes its ids from there and ignores these. One that joins a cluster was added with its
  // URLs before, and is known by those of the initial cluster.
  std::vector<std::string> initial_advertise_peer_urls = {"http://localhost:2380"};
  std::vector<InitialMember> initial_cluster = {{"default", {"http://localhost:2380"}}};
  std::string initial_cluster_token = "etcd-cluster";

  // A member without a WAL founds no cluster by itself (core/peer/bootstrap_check.h), unless it is alone and only its own machine can
  // reach it. Every service's daemon sets this.
  bool awaits_founding = false;
  bool is_joining = false;            // --initial-cluster-state existing
  bool force_new_cluster = false;     // what the log says of other members is given up: this one goes on alone
  bool strict_reconfig_check = true;  // changes of the membership that could cost the quorum are refused
  std::uint64_t max_learners = 1;

  base::Duration heartbeat_interval = std::chrono::milliseconds(100);
  base::Duration election_timeout = std::chrono::milliseconds(1000);
  bool initial_election_tick_advance = true;  // a member that reaches the others does not wait out its first election timeout

  // The store's quota (request/quota.h). A negative value means no limit. With 0 the default applies, unless the store is already larger at
  // the start.
  std::int64_t quota_backend_bytes = 0;
  std::uint64_t max_request_bytes = 1572864;  // the size limit of one proposal, its header included
  std::uint64_t memory_limit_bytes = 0;       // limits the whole member (server/client_memory.h has the clients' share); 0: unlimited
  std::uint32_t max_concurrent_streams = UINT32_MAX;
  base::Duration grpc_keepalive_min_time = std::chrono::seconds(5);
  base::Duration grpc_keepalive_interval = std::chrono::hours(2);
  base::Duration grpc_keepalive_timeout = std::chrono::seconds(20);

  std::shared_ptr<ProcessMonitor> process;  // for metrics; null: no process statistics
  bool times_calls = false;                 // --metrics=extensive: how long each kind of call takes
  std::shared_ptr<ProcessTools> tools;      // for the pages below /debug/ (debug/process_tools.h); null: there are none
  base::Duration warning_apply_duration = std::chrono::milliseconds(100);          // for a read, or a write through the log
  base::Duration warning_unary_request_duration = std::chrono::milliseconds(300);  // for any call with one response
  TracingConfig tracing;
  bool has_profiles = false;                    // --enable-pprof, or --log-level debug
  bool has_log_api = false;                     // --enable-log-api (log/log_api.h)
  bool has_json_gateway = true;                 // the API in JSON, below /v3/ on the ports of clients
  GatewayObserver* gateway_observer = nullptr;  // outlives the server
  std::vector<std::string> cors_origins;        // --cors: the origins of the pages that may call it; `*`: any (server/http_access.h)
  std::vector<std::string> host_whitelist;      // the hosts that a request without TLS may name; likewise

  // A member that finds its files damaged has the others raise the alarm CORRUPT. No flag says so.
  bool reports_damage = true;
  // Any other mode needs a listener that restarts the server (ServerListener::on_restart_needed()). The daemon's default is `store`.
  RepairMode self_repair = RepairMode::off;
  PlannedRestarts planned_restarts = PlannedRestarts::off;  // likewise
  bool finalizes_manually = false;                          // --upgrade-finalization (cluster/upgrade_service.h)
  std::string build;  // identifies the executable; a divergence between different builds is not repaired

  // These have no flags. Tests of upgrades lower them, so that a member takes part as the previous release would.
  Level understood_level = newest_level();
  Level lowest_served_level = floor_level();  // invariant: lowest_served_level <= understood_level

  // Behaviour reference §9: how long a request may wait for its answer.
  base::Duration request_timeout() const { return std::chrono::seconds(5) + 2 * election_timeout; }
};

// Where a peer URL leads. invalid for what this version cannot reach, such as a unix socket.
base::Result<io::Address> peer_address(const std::string& url);

// What etcd refuses before it starts (behaviour reference §11.8): timing out of bounds, nothing to listen on or to
// advertise. `invalid` always, with etcd's text where stock tools know it.
base::Status validate(const Config& config, const Tuning& tuning);

// What it refuses on top where there is no log yet (§7.2): an initial cluster without this member, with a URL that stands there
// twice or that members cannot be reached at. A member with a log ignores all that. Whether a new cluster has the URLs for this member
// that it advertises is Startup's to find out: they may be spelled otherwise.
base::Status validate_bootstrap(const Config& config);

// What the initial cluster has for this member. Requires: validate_bootstrap(config) succeeded.
const std::vector<std::string>& own_peer_urls(const Config& config);

}  // namespace node
