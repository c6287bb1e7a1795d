#include "apps/lockstep/replay/examination.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "apps/lib/hosting/replay/child_text.h"
#include "core/etcd/config.h"
#include "core/etcd/server/options.h"
#include "core/etcd/state/state_machine.h"
#include "core/node/group.h"
#include "core/node/state/store_size.h"
#include "core/replica/replica.h"
#include "io/sim/simulation.h"
#include "sim/oracles/left_log.h"

namespace lockstep {
namespace {

// Any seed works, because this world injects no faults.
constexpr std::uint64_t kReadSeed = 1;
constexpr std::string_view kMachine = "copy";
// This timeout is in simulated time, which advances during disk reads.
constexpr base::Duration kReadTimeout = std::chrono::hours(100);

std::string id_text(base::MemberId id) { return id == base::MemberId::none ? std::string() : base::to_text(id); }

std::vector<GroupFact> group_of(const raft::Configuration& configuration) {
  std::vector<GroupFact> out;
  for (const raft::Member& member : configuration.members) {
    GroupFact one{id_text(member.id), {}, member.is_learner};
    if (const base::Result<membershippb::Member> context = node::context_of(member)) {
      const auto& urls = context->raft_attributes().peer_urls();
      one.peer_urls.assign(urls.begin(), urls.end());
    }
    out.push_back(std::move(one));
  }
  return out;
}

LogFacts log_facts_of(const wal::State& state) {
  LogFacts facts;
  facts.cluster = base::to_text(state.identity.cluster);
  facts.member = id_text(state.identity.member);
  facts.term = state.hard_state.term.value();
  facts.voted_for = id_text(state.hard_state.voted_for);
  facts.first = state.start.last_dropped.index.next().value();
  facts.last = state.last().index.value();
  facts.last_term = state.last().term.value();
  facts.committed = std::max(state.hard_state.committed, state.start.last_dropped.index).value();
  std::string_view group = state.start.configuration;
  for (const base::Entry& entry : state.entries) {
    if (entry.kind == base::EntryKind::configuration) group = entry.bytes();
  }
  const base::Result<raft::Configuration> configuration = raft::decode_configuration(group);
  if (!configuration) {
    facts.group_failure = configuration.error().detail;
    return facts;
  }
  facts.group = group_of(*configuration);
  facts.is_changing = configuration->is_joint();
  return facts;
}

// A transport that neither sends nor receives.
class NullTransport final : public replica::Transport {
 public:
  void start(replica::TransportListener& /*listener*/) override {}
  void send(base::MemberId /*to*/, raft::Message /*message*/) override {}
  void send_snapshot(base::MemberId /*to*/, const raft::Snapshot& /*snapshot*/,
                     std::unique_ptr<replica::SnapshotSource> /*source*/) override {}
  void cancel_snapshot(base::MemberId /*to*/) override {}
  void stop() override {}
};

replica::Options options_of(const etcd::ServerConfig& config, LogEnd end) {
  replica::Options options = node::replica_options(config, config.tuning);
  options.goes_on_alone = end == LogEnd::as_committed;
  // Suppress ticks, so that the member never starts an election.
  if (end == LogEnd::as_known) options.tick_interval = 2 * kReadTimeout;
  return options;
}

// A start leaves the volumes to the scrub, but an examination verifies them too.
sqlite::BackendOptions examining_options(const etcd::ServerConfig& config) {
  sqlite::BackendOptions options = node::store_options(config.tuning);
  options.opens_with_bulks = true;
  return options;
}

class LoneReplica final : private replica::ReplicaListener {
 public:
  LoneReplica(const io::World& world, const etcd::ServerConfig& config, LogEnd end)
      : end_(end), machine_(world, examining_options(config)), replica_(world, options_of(config, end), machine_, &transport_, *this) {
    replica_.start();
  }

  bool is_over() const { return failure_ || (is_started_ && has_applied_all() && !machine_.is_within_entry()); }
  StateFacts facts();

 private:
  void on_started() override { is_started_ = true; }
  void on_leader(base::MemberId /*leader*/) override {}
  void on_stopped(const base::Error& why) override { failure_ = why.detail; }

  // As the only voter, the member commits its whole log once it has become the leader.
  bool has_applied_all() const {
    const replica::Status status = replica_.status();
    if (end_ == LogEnd::as_known) return status.applied == status.committed;
    return status.role == raft::Role::leader && status.applied == status.last;
  }

  const LogEnd end_;
  bool is_started_ = false;
  std::optional<std::string> failure_;
  NullTransport transport_;
  etcd::StateMachine machine_;
  replica::Replica replica_;
};

StateFacts LoneReplica::facts() {
  StateFacts facts;
  if (failure_ || !is_over()) {
    facts.failure = failure_.value_or("applying the WAL did not finish within " + std::to_string(kReadTimeout / std::chrono::hours(1)) +
                                      " simulated hours");
    return facts;
  }
  facts.applied = replica_.applied().value();
  const mvcc::Store& store = machine_.store();
  facts.revision = mvcc::to_signed(store.current());
  if (store.compacted()) facts.compacted = mvcc::to_signed(*store.compacted());
  std::vector<mvcc::Found> none;
  facts.keys = store.find({std::string_view("\0", 1), mvcc::kOpenEnd}, store.current(), 0, none);
  facts.leases = machine_.leases().all().size();
  facts.users = machine_.users().users().size();
  facts.roles = machine_.users().roles().size();
  facts.is_auth_enabled = machine_.users().is_enabled();
  for (const auto& [alarm, stored] : machine_.alarms().all()) {
    facts.alarms.push_back(etcdserverpb::AlarmType_Name(alarm.first) + " " + base::to_text(alarm.second));
  }
  facts.cluster_version = machine_.members().cluster_version();
  facts.feature_level = node::to_number(machine_.members().level());
  facts.bytes = node::store_size(machine_.backend());
  facts.bytes_in_use = node::store_size_in_use(machine_.backend());
  const base::MemberId self = replica_.identity().member;
  facts.is_removed = machine_.members().is_removed(self);
  for (const auto& [id, member] : machine_.members().all()) {
    const membershippb::Attributes& attributes = member.member_attributes();
    if (!attributes.name().empty()) facts.names[base::to_text(id)] = attributes.name();
    if (id == self) facts.client_urls.assign(attributes.client_urls().begin(), attributes.client_urls().end());
  }
  return facts;
}

}  // namespace

LogFacts read_log(const std::vector<io::sim::StoredFile>& files) {
  io::sim::Simulation sim(kReadSeed);
  io::sim::Node& node = sim.add_node(kMachine);
  node.fill_disk(files);
  std::optional<base::Result<wal::State>> state;
  const auto log = std::make_unique<sim::LeftLog>(node.world(), [&state](base::Result<wal::State> read) { state = std::move(read); });
  const bool is_read = sim.run_until([&] { return state.has_value(); }, kReadTimeout);
  static_cast<void>(node.crash(io::sim::CrashKind::process_kill));
  LogFacts facts;
  if (!is_read) facts.failure = "reading the WAL timed out";
  else if (!*state) facts.failure = state->error().detail;
  else facts = log_facts_of(**state);
  return facts;
}

StateFacts read_state(const std::vector<io::sim::StoredFile>& files, LogEnd end) {
  io::sim::Simulation sim(kReadSeed);
  io::sim::Node& node = sim.add_node(kMachine);
  node.fill_disk(files);
  LoneReplica replica(node.world(), etcd::ServerConfig(), end);
  sim.run_until([&] { return replica.is_over(); }, kReadTimeout);
  StateFacts facts = replica.facts();
  static_cast<void>(node.crash(io::sim::CrashKind::process_kill));
  return facts;
}

ReplayFacts examine(const std::vector<io::sim::StoredFile>& files, LogEnd end) {
  ReplayFacts facts;
  const base::Result<std::string> log =
      hosting::text_from_child([&] { return json_of(read_log(files)).dump(-1, ' ', false, FactsJson::error_handler_t::replace); });
  if (log) facts.log = log_facts_of(FactsJson::parse(*log));
  else facts.log.failure = log.error().detail;
  if (!facts.log.failure.empty()) {
    facts.state.failure = facts.log.failure;
    return facts;
  }
  const LogEnd known = is_alone(facts.log) ? LogEnd::as_committed : end;
  const base::Result<std::string> state =
      hosting::text_from_child([&] { return json_of(read_state(files, known)).dump(-1, ' ', false, FactsJson::error_handler_t::replace); });
  if (state) facts.state = state_facts_of(FactsJson::parse(*state));
  else facts.state.failure = state.error().detail;
  // A member that becomes the leader appends entries of its own. Do not count them.
  facts.state.applied = std::min(facts.state.applied, facts.log.last);
  return facts;
}

}  // namespace lockstep
