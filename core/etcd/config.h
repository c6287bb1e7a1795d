// core/etcd/config.h: what a member is told at start, after flags and environment were parsed.
//
// Names and defaults are those of etcd's flags (behaviour reference §11.1). This is a plain struct, so the
// daemon and the simulator fill the same one. Whatever the text of a URL decides, such as the address to
// bind, has been resolved by whoever fills it in.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/etcd/level.h"
#include "core/etcd/limits.h"
#include "core/etcd/token_provider.h"
#include "core/peer/options.h"
#include "io/network.h"
#include "io/slice.h"

namespace etcd {

// One `name=url` group of --initial-cluster; a name that is repeated there adds URLs here.
struct InitialMember {
  std::string name;
  std::vector<std::string> peer_urls;
  bool is_learner = false;  // no flag says so: for groups that are put together by hand
};

inline constexpr std::int64_t kQuotaBytesDefault = std::int64_t{2} << 30U;  // behaviour reference §8.1

// Sizes and delays that no flag of etcd names. The simulator makes them small, so that what is rare in a
// daemon happens in every run. Defaults and meanings: wal::Options, replica::Options, sqlite::BackendOptions, peer::Options.
struct Tuning {
  std::uint64_t log_segment_bytes = 16U << 20U;
  std::uint64_t apply_slice_entries = 512;
  std::uint64_t catch_up_entries = 5000;
  std::uint64_t truncate_step_entries = 1000;
  std::uint64_t unapplied_entries_max = 5000;
  std::uint64_t kept_entries_max = 200'000;
  std::uint64_t kept_bytes_max = 256U << 20U;
  std::uint64_t kept_on_disk_bytes_max = std::uint64_t{8} << 30U;
  std::uint64_t snapshots_max = 2;
  std::uint64_t unmaterialised_bytes_max = 64U << 20U;
  std::uint64_t store_batch_rows = 4000;
  base::Duration store_batch_delay = std::chrono::milliseconds(100);
  std::uint64_t store_wal_bytes_max = 64U << 20U;
  std::uint64_t range_slice_keys = 5'000;  // what a turn does at most of one Range or RangeStream, about half a millisecond; ScanBudget
  std::uint64_t range_slice_rows = 90;     // and of a HashKV; HashBudget
  std::uint64_t range_slice_bytes = 256U << 10U;
  std::uint64_t slice_steps_max = io::Slice::kNoLimit;  // of a transaction or an entry; otherwise slices end by the time that they take
  std::uint64_t range_at_once_us = 2'500;  // of work that a turn has done: whoever may read after it waits for the next one; io/budget.h
  std::uint64_t range_part_bytes = 1U << 20U;  // a large answer is kept, and sent, in parts of about this size
  std::uint64_t stream_queued_bytes_max = 1U << 20U;  // a client that leaves this much of a stream untaken gets nothing new
  std::uint64_t watch_slice_rows = 1'000;            // what a turn reads of history for watchers that catch up
  std::uint64_t watch_slice_bytes = 1U << 20U;       // likewise, or gathers for all of them together
  std::uint64_t walk_step_items = 10'000;            // what a turn does of a walk over leases or watchers, if it has the time; io/slice.h
  base::Duration lease_checkpoint_interval = std::chrono::minutes(5);  // behaviour reference §5.1
  std::uint64_t renewals_per_connection = std::uint64_t{1} << 30U;  // that members pass on to their leader: HTTP/2 has ids for no more
  std::uint64_t store_snapshot_wal_bytes = 256U << 20U;
  std::uint64_t store_snapshot_wal_bytes_max = std::uint64_t{4} << 30U;
  base::Duration store_checkpoint_delay = std::chrono::seconds(5);
  std::uint64_t store_vacuum_pages = 1024;
  base::Duration store_vacuum_delay = std::chrono::seconds(1);
  std::uint64_t store_page_cache_bytes = 64U << 20U;
  std::uint64_t store_scrub_bytes = 1U << 20U;  // of the store, read at a time to find what has rotted; 0: nobody looks
  base::Duration store_scrub_delay = std::chrono::milliseconds(250);
  base::Duration store_scrub_rest = std::chrono::seconds(5);
  base::Duration state_check_interval = std::chrono::seconds(5);  // between comparisons of the members' states; 0: there are none
  base::Duration auto_compaction_interval = std::chrono::minutes(5);  // of the mode `revision`; behaviour reference §8.4
  std::int64_t quota_bytes_default = kQuotaBytesDefault;
  Limits limits;
  peer::Options peer;
};

// What the leader compacts by itself (behaviour reference §8.4).
struct AutoCompaction {
  enum class Mode : std::uint8_t { off, periodic, revision };
  Mode mode = Mode::off;
  base::Duration period{};     // periodic: history of so long is kept
  std::int64_t revisions = 0;  // revision: so many are kept
};

// Of users and what proves that a client is one (behaviour reference §6.4).
struct AuthConfig {
  unsigned bcrypt_cost = 10;                                  // 4 to 31
  base::Duration token_ttl = std::chrono::seconds(300);       // of simple tokens
  std::shared_ptr<const TokenProvider> tokens;                // null: simple ones
  bool has_users_of_certificates = false;                     // --client-cert-auth: a name in a client's certificate is a user
};

// --enable-distributed-tracing and what belongs to it (tracing/span_exporter.h).
struct TracingConfig {
  bool is_enabled = false;
  io::Address collector{"localhost", 4317};
  std::string service_name = "etcd";
  std::string instance_id;
  std::uint32_t samples_per_million = 0;  // of calls whose clients say nothing of traces
};

class ProcessMonitor;
class ProcessTools;

struct FeatureGate {
  std::string name;
  std::string stage;  // ALPHA or BETA
  bool is_enabled = false;
};

struct ServerConfig {
  std::string name = "default";

  std::vector<io::Address> listen_client;  // at least one; port 0 picks a free one
  std::vector<io::Address> listen_http;    // for pages and the JSON gateway alone; given any, the ones above are for gRPC alone
  std::vector<io::Address> listen_metrics;  // for the pages that watch over a member: metrics and health
  std::vector<io::Address> listen_peer;    // may be empty in a cluster of one member
  std::vector<std::string> advertise_client_urls = {"http://localhost:2379"};

  // Bootstrap only: a member that has a log takes its ids from there and ignores these. One that joins a cluster has told it its
  // URLs before, and is known by those of the initial cluster.
  std::vector<std::string> initial_advertise_peer_urls = {"http://localhost:2380"};
  std::vector<InitialMember> initial_cluster = {{"default", {"http://localhost:2380"}}};
  std::string initial_cluster_token = "etcd-cluster";

  bool is_joining = false;                // --initial-cluster-state existing
  bool force_new_cluster = false;         // what the log says of other members is given up: this one goes on alone
  bool strict_reconfig_check = true;      // changes of the membership that could cost the quorum are refused
  std::uint64_t max_learners = 1;

  base::Duration heartbeat_interval = std::chrono::milliseconds(100);
  base::Duration election_timeout = std::chrono::milliseconds(1000);
  bool initial_election_tick_advance = true;  // a member that reaches the others does not wait out its first election timeout

  // Of the store; request/quota.h. Negative: unlimited. 0: nobody has said; the default, unless the store is larger at the start.
  std::int64_t quota_backend_bytes = 0;
  std::uint64_t max_request_bytes = 1572864;      // of one proposal, its header included
  std::uint64_t max_txn_ops = 128;                // operations of one transaction
  std::uint64_t compaction_batch_limit = 1000;    // versions that one slice of revision compaction drops
  base::Duration compaction_sleep_interval = std::chrono::milliseconds(10);  // between slices
  AutoCompaction auto_compaction;
  base::Duration watch_progress_notify_interval = std::chrono::minutes(10);  // for watchers that want to hear even when there is nothing; at least 100 ms
  std::uint64_t memory_limit_bytes = 0;           // of the whole member; what clients may have of it: server/client_memory.h. 0: unlimited
  std::uint32_t max_concurrent_streams = UINT32_MAX;
  base::Duration grpc_keepalive_min_time = std::chrono::seconds(5);
  base::Duration grpc_keepalive_interval = std::chrono::hours(2);
  base::Duration grpc_keepalive_timeout = std::chrono::seconds(20);

  std::shared_ptr<ProcessMonitor> process;  // for metrics; null: no process statistics
  bool times_calls = false;               // --metrics=extensive: how long each kind of call takes
  std::vector<FeatureGate> feature_gates;  // for metrics: all that there are
  std::shared_ptr<ProcessTools> tools;    // for the pages below /debug/ (debug/process_tools.h); null: there are none
  base::Duration warning_apply_duration = std::chrono::milliseconds(100);          // of a read, or a write through the log
  base::Duration warning_unary_request_duration = std::chrono::milliseconds(300);  // of any call with one answer
  TracingConfig tracing;
  bool has_profiles = false;              // --enable-pprof, or --log-level debug
  AuthConfig auth;
  bool has_json_gateway = true;   // the API in JSON, below /v3/ on the ports of clients
  std::vector<std::string> cors_origins;    // --cors: pages from there may ask by a browser; none, or `*`: any
  std::vector<std::string> host_whitelist;  // whose names a request by plain HTTP may have for this member; likewise
  // Comparisons of the members' keys (behaviour reference §8.3).
  base::Duration corrupt_check_time{};      // between those that the leader makes; 0: none
  bool initial_corrupt_check = false;       // the feature gate InitialCorruptCheck: a member compares itself with the others before it serves
  bool compact_hash_check = false;          // the feature gate CompactHashCheck, with this time:
  base::Duration compact_hash_check_time = std::chrono::minutes(1);

  base::Duration downgrade_check_time = std::chrono::seconds(5);  // between the leader's looks whether a downgrade is over; 0: none

  bool lease_checkpoint = false;  // the feature gate LeaseCheckpoint: what remains of long leases outlives their leader

  // A member that finds its files damaged has the others raise the alarm CORRUPT. No flag says so.
  bool reports_damage = true;

  // No flag says so: a lower one makes this member take part as an earlier version would, for tests of upgrades.
  Level understood_level = kNewestLevel;

  Tuning tuning;

  // Behaviour reference §9: how long a request may wait for its answer.
  base::Duration request_timeout() const { return std::chrono::seconds(5) + 2 * election_timeout; }
  // Behaviour reference §5.1, in seconds: one and a half election timeouts, so that a lease outlives the loss of a leader.
  std::int64_t lease_ttl_min() const;
};

// Where a peer URL leads. invalid for what this version cannot reach, such as a unix socket.
base::Result<io::Address> peer_address(const std::string& url);

// What etcd refuses before it starts (behaviour reference §11.8): timing out of bounds, nothing to listen on or to
// advertise. `invalid` always, with etcd's text where stock tools know it.
base::Status validate(const ServerConfig& config);

// What it refuses on top where there is no log yet (§7.2): an initial cluster without this member, with a URL that stands there
// twice or that members cannot be reached at. A member with a log ignores all that. Whether a new cluster has the URLs for this member
// that it advertises is Startup's to find out: they may be spelled otherwise.
base::Status validate_bootstrap(const ServerConfig& config);

// What the initial cluster has for this member. Requires: validate_bootstrap(config) succeeded.
const std::vector<std::string>& own_peer_urls(const ServerConfig& config);

}  // namespace etcd
