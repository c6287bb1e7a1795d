#include "core/node/repair/self_repair.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/base/text.h"
#include "core/node/parse.h"
#include "core/node/repair/files.h"
#include "core/peer/bootstrap_check.h"
#include "storage/wal/salvage.h"

namespace node::inline lockstep_internal {

namespace {

constexpr std::string_view kNeedsAll = "only --self-repair=all lets a member return under a new ID";
constexpr std::string_view kNeedsPeers = "--initial-cluster lists no other member";

void add_peer(PeerAddresses& peers, const std::vector<std::string>& urls) {
  std::vector<io::Address> addresses;
  for (const std::string& url : urls) {
    if (base::Result<io::Address> address = peer_address(url)) addresses.push_back(std::move(*address));
  }
  add_unknown_peer(peers, addresses);
}

PeerAddresses with_peers_of_flags(PeerAddresses peers, const Config& config) {
  for (const InitialMember& one : config.initial_cluster) {
    if (one.name != config.name) add_peer(peers, one.peer_urls);
  }
  return peers;
}

DamagedMember damaged_member_of(const Config& config, const wal::Identity& identity) {
  DamagedMember self{identity.cluster, identity.member, config.initial_advertise_peer_urls};
  for (const InitialMember& one : config.initial_cluster) {
    if (one.name == config.name) self.peer_urls.insert(self.peer_urls.end(), one.peer_urls.begin(), one.peer_urls.end());
  }
  return self;
}

// Whether the other voters are a majority, or will be after their promotion.
bool can_spare(const raft::Configuration& configuration, base::MemberId self) {
  const auto votes = [](const raft::Member& one) { return !one.is_learner || succession_of(one).becomes_voter; };
  return !configuration.is_voter(self) || std::ranges::count_if(configuration.members, votes) >= 3;
}

}  // namespace

SelfRepair::SelfRepair(const io::World& world, const Config& config, const Tuning& tuning, wal::Options log, sqlite::BackendOptions store,
                       peer::Member& member, const Machine& machine, RepairHost& host)
    : context_(world, config, tuning, host), log_(std::move(log)), store_(std::move(store)), member_(member), machine_(machine) {}

bool SelfRepair::is_on() const {
  const Config& config = context_.config;
  return config.self_repair != RepairMode::off && !config.force_new_cluster;
}

bool SelfRepair::has_diverged_recently() const {
  return std::any_of(records().begin(), records().end(), [this](const RepairRecord& one) {
    return one.cause == RepairCause::divergence && is_recent(one, context_.world.clock.wall_now());
  });
}

// --- start ------------------------------------------------------------------------------------------

void SelfRepair::load(std::function<void()> done) {
  if (!is_on()) return done();
  const auto loaded = std::make_shared<std::vector<RepairRecord>>();
  const auto work = [loaded](io::Disk& disk) -> base::Status {
    base::Result<std::vector<RepairRecord>> read = read_repairs(disk);
    if (!read) return base::fail(read.error());
    *loaded = std::move(*read);
    return {};
  };
  context_.submit(work, [this, loaded, then = std::move(done)] {
    context_.records = std::move(*loaded);
    if (!records().empty()) context_.watch_quarantine();
    then();
  });
}

bool SelfRepair::is_replacing() const { return !records().empty() && records().back().is_pending; }

void SelfRepair::resume() {
  ASSERT(is_replacing());
  PeerAddresses peers;
  for (const std::string_view url : base::split_nonempty(records().back().reason, '\n')) add_peer(peers, {std::string(url)});
  replacement_ = std::make_unique<Replacement>(context_, log_, records().back(), with_peers_of_flags(std::move(peers), context_.config));
}

void SelfRepair::on_empty(const PeerAddresses& peers) {
  const PeerAddresses all = peers.empty() ? with_peers_of_flags({}, context_.config) : peers;
  if (!is_on() || context_.config.self_repair != RepairMode::all || all.empty()) return;
  replacement_ =
      std::make_unique<Replacement>(context_, log_, RepairCause::empty, damaged_member_of(context_.config, {}), all, std::nullopt);
}

void SelfRepair::on_start_failed(const base::Error& error, bool is_booting, base::MemberId configured) {
  const bool has_run = peer::is_already_bootstrapped(error);
  if (replacement_ != nullptr && (has_run || (error.code == base::Code::invalid && !is_booting))) {
    return replacement_->on_start_failed(error, has_run ? configured : base::MemberId::none);
  }
  if (error.code == base::Code::no_space && !records().empty()) {
    // A successor's files are new. Other new members exit if their WAL does not fit, but no operator is watching this one.
    const auto wait_once = [status = base::Status(base::fail(error))](io::Disk& /*disk*/) mutable { return std::exchange(status, {}); };
    return context_.submit(wait_once, [this] { context_.host.restart(); });
  }
  if (is_on() && has_run) return context_.refuse(error, context_.config.self_repair == RepairMode::all ? kNeedsPeers : kNeedsAll);
  if (!is_on() || !is_booting || error.code != base::Code::damaged || damage_) return context_.host.on_repair_failed(explained(error));
  context_.world.observer.log(io::Level::error, "the WAL is damaged", {{"error", std::string_view(error.detail)}});
  on_step(RepairStep::wal_damaged);
  const std::optional<replica::Replica::Self> self = member_.replica().self();
  self ? replace_id(error, self->identity, self->group) : salvage_log(error);
}

void SelfRepair::salvage_log(const base::Error& error) {
  const auto saved = std::make_shared<wal::Salvage>();
  const auto salvage_wal = [this, saved](io::Disk& disk) -> base::Status {
    base::Result<wal::Salvage> found = wal::salvage(disk, log_);
    if (!found) return base::fail(found.error());
    *saved = std::move(*found);
    return {};
  };
  context_.submit(salvage_wal, [this, saved, error] {
    const auto give_up_log = [this, saved, error] {
      replace_id(error, saved->identity, raft::decode_configuration(saved->configuration).value_or(raft::Configuration()));
    };
    if (saved->first_kept == wal::SegmentNumber()) return give_up_log();
    const std::size_t count = records().size();
    const bool is_limit_reached = context_.is_limit_reached();
    const RepairRecord record =
        context_.begin(RepairCause::wal_segment, saved->identity.member, saved->first_kept.value() - 1, error.detail);
    if (is_limit_reached && records().size() > count) return context_.refuse(error, RepairContext::kLimitText);
    const auto drop = [this, saved, record](io::Disk& disk) {
      if (base::Status written = write_repair(disk, record); !written) return written;
      if (base::Status moved = quarantine_files(disk, record, saved->history); !moved) return moved;
      base::Status dropped = wal::drop_history(disk, context_.world.random, log_);
      if (dropped || dropped.error().code != base::Code::damaged) return dropped;
      saved->first_kept = {};  // this second reading has found damage in a segment that is needed
      return base::Status();
    };
    context_.submit(drop, [this, saved, give_up_log] {
      if (saved->first_kept == wal::SegmentNumber()) return give_up_log();
      context_.world.observer.log(io::Level::warn, "dropped damaged WAL segments whose entries are in the store");
      on_step(RepairStep::wal_dropped);
      context_.host.restart();
    });
  });
}

void SelfRepair::replace_id(const base::Error& error, const wal::Identity& identity, const raft::Configuration& configuration) {
  ASSERT(running_ == nullptr);  // the old ID must not send another Raft message
  PeerAddresses peers = peers_of(configuration, identity.member);
  if (peers.empty()) peers = with_peers_of_flags({}, context_.config);
  if (peers.empty()) return context_.host.on_repair_failed(error);
  if (context_.config.self_repair != RepairMode::all) return context_.refuse(error, kNeedsAll);
  replacement_ =
      std::make_unique<Replacement>(context_, log_, RepairCause::wal, damaged_member_of(context_.config, identity), peers, error);
}

void SelfRepair::on_started_fenced() {
  ASSERT(damage_.has_value());
  replacement_.reset();
  // The replay of the WAL has found the damage. The store's files are open, so the repair continues after the restart that fence() causes.
  if (machine_.is_open()) return;
  store_repair_ = std::make_unique<StoreRepair>(context_, member_, store_, *damage_);
}

void SelfRepair::on_running(Context& context) {
  ASSERT(!damage_.has_value());
  ASSERT(!is_fence_durable_);
  replacement_.reset();
  running_ = &context;
  context.repairs = this;
  context_.report_to(context.replica.disk_watch());
  successors_ = std::make_unique<Successors>(context);
  if (is_on()) on_timer();
}

void SelfRepair::on_timer() {
  if (has_level()) return member_.replica().allow_log_repair();
  context_.world.clock.arm(timer_, context_.world.clock.now() + context_.config.heartbeat_interval);
}

void SelfRepair::on_cluster_changed() {
  if (successors_ != nullptr) successors_->schedule_promotion();
  if (store_repair_ != nullptr) store_repair_->on_configuration();
}

// --- the store --------------------------------------------------------------------------------------

std::optional<base::Error> SelfRepair::fence_of(base::MemberId member, base::StoreGeneration store) {
  const RepairRecord* const record = find_fence(records(), member, store);
  is_fence_durable_ = record != nullptr;
  return record == nullptr ? std::nullopt : std::optional(base::Error{base::Code::damaged, record->reason});
}

// The replica has accepted its WAL and its store, and may have begun to apply entries.
bool SelfRepair::has_booted() const { return member_.replica().identity().member != base::MemberId::none; }

bool SelfRepair::on_store_damaged(const base::Error& error) {
  if (damage_) return refusal_.empty() && member_.replica().is_fenced();
  damage_ = error;
  const std::optional<replica::Replica::Self> self = member_.replica().self();
  if (!self || !can_spare(self->group, self->identity.member)) return false;
  // A store that opens and is then rejected has rows that match their checksums but are invalid. Those come from a bug.
  if (machine_.is_open() && !has_booted()) return false;
  if (!is_fence_durable_ && context_.is_limit_reached()) {
    refusal_ = RepairContext::kLimitText;
    return false;
  }
  fence(RepairCause::store, error);
  return true;
}

bool SelfRepair::on_read_failed(const base::Error& error) {
  if (!is_on() || error.code != base::Code::damaged || !on_store_damaged(error)) return false;
  member_.replica().fence();
  return true;
}

base::Error SelfRepair::explained(const base::Error& error) const { return refusal_.empty() ? error : context_.refusal(error, refusal_); }

void SelfRepair::fence_diverged(const std::string& reason) {
  if (damage_ || running_->is_stopping) return;
  damage_ = base::Error{base::Code::damaged, reason};
  fence(RepairCause::divergence, *damage_);
  member_.replica().fence();
}

void SelfRepair::fence(RepairCause cause, const base::Error& error) {
  ASSERT(store_repair_ == nullptr);
  context_.world.observer.log(io::Level::error, "the store is fenced; this member serves no clients until it has a new one",
                              {{"error", std::string_view(error.detail)}});
  on_step(RepairStep::store_damaged);
  // Every start finds this damage, so the record can wait until the cluster has confirmed the repair.
  if (!has_booted()) return;
  const replica::Replica& replica = member_.replica();
  const RepairRecord record = context_.begin(cause, replica.identity().member, replica.store_generation().value(), error.detail);
  if (running_ != nullptr) context_.host.on_fenced();
  context_.submit([record](io::Disk& disk) { return write_repair(disk, record); },
                  [this] {
                    is_fence_durable_ = true;
                    on_step(RepairStep::store_fenced);
                    context_.host.restart();
                  });
}

std::unique_ptr<replica::SnapshotSink> SelfRepair::receive_store(base::MemberId from, const base::StoreMark& mark) {
  return store_repair_ == nullptr ? nullptr : store_repair_->receive(from, mark);
}

void SelfRepair::on_store_replaced() {
  ASSERT(member_.replica().is_fenced());
  // An ordinary snapshot has overtaken the fence, and the restart is due anyway.
  if (store_repair_ == nullptr) return context_.world.observer.reached(base::Mark::repair_fence_overtaken);
  context_.world.observer.log(io::Level::warn, "replaced the store with a snapshot from the leader");
  on_step(RepairStep::store_replaced);
  context_.host.restart();
}

// --- the WAL of a running member ----------------------------------------------------------------------

void SelfRepair::on_log_damaged(const wal::DamagedSegment& segment) {
  on_step(RepairStep::wal_damaged);
  if (context_.is_limit_reached()) return context_.refuse(segment.error, RepairContext::kLimitText);
  context_.world.observer.log(io::Level::error, "a WAL segment is damaged; it is dropped as soon as its entries are in the store",
                              {{"path", std::string_view(segment.path)}});
  const RepairRecord record =
      context_.begin(RepairCause::wal_segment, member_.replica().identity().member, segment.number, segment.error.detail);
  // The drop does not wait for the record: until it is done, a crash may cost the member its ID.
  member_.replica().drop_damaged_log();
  const auto work = [record, path = segment.path](io::Disk& disk) {
    quarantine_copy(disk, record, path);
    return write_repair(disk, record);
  };
  context_.submit(work, [this] {
    context_.watch_quarantine();
    on_step(RepairStep::wal_dropped);
  });
}

// --- peers ------------------------------------------------------------------------------------------

std::optional<std::string> SelfRepair::report() const {
  RepairReport report;
  if (damage_ && member_.replica().is_fenced()) {
    const bool is_confirmed = store_repair_ != nullptr && store_repair_->is_confirmed();
    report.set_condition(is_confirmed ? RepairReport::REPAIRING : RepairReport::DAMAGED);
    report.mutable_state()->set_cluster_id(member_.replica().identity().cluster.value());
    report.mutable_state()->set_member_id(member_.replica().identity().member.value());
  } else if (replacement_ != nullptr && replacement_->is_damaged()) {
    replacement_->fill(report);
  } else if (running_ != nullptr && !running_->is_stopping) {
    report = sound_report(*running_);
  } else {
    return std::nullopt;
  }
  if (report.condition() != RepairReport::SOUND) {
    for (const std::string& url : damaged_member_of(context_.config, {}).peer_urls) report.add_peer_urls(url);
  }
  return report.SerializeAsString();
}

std::optional<std::string> SelfRepair::on_repair_request(std::string_view request) {
  lockstep::records::RepairRequest message;
  if (running_ == nullptr || running_->is_stopping || !has_level() || !parse(message, request)) return std::nullopt;
  if (message.cluster_id() != machine_.cluster().value()) return std::nullopt;
  const base::MemberId member(message.member_id());
  message.new_id() == 0 ? member_.replica().send_snapshot(member) : successors_->on_request(member, base::MemberId(message.new_id()));
  return std::string();
}

std::optional<std::string> SelfRepair::on_fence_request(std::string_view request) {
  lockstep::records::FenceRequest message;
  if ((running_ == nullptr && store_repair_ == nullptr) || !parse(message, request)) return std::nullopt;
  const replica::Replica& replica = member_.replica();
  if (wal::Identity{base::ClusterId(message.cluster_id()), base::MemberId(message.member_id())} != replica.identity()) return std::nullopt;
  if (is_fence_durable_ || message.store_generation() < replica.store_generation().value()) return std::string();
  if (running_ != nullptr && may_repair() && has_level()) fence_diverged(message.reason());
  return std::nullopt;
}

// --- stop -------------------------------------------------------------------------------------------

void SelfRepair::stop_running() {
  timer_.disarm();
  if (successors_ != nullptr) successors_->stop();
}

void SelfRepair::stop() {
  stop_running();
  context_.stop();
  if (store_repair_ != nullptr) store_repair_->stop();
  if (replacement_ != nullptr) replacement_->stop();
}

void SelfRepair::release() {
  successors_.reset();
  if (store_repair_ != nullptr) store_repair_->release();
}

bool SelfRepair::wait(io::Completion& done) {
  if (store_repair_ == nullptr) return context_.wait(done);
  stopped_ = &done;
  store_repair_->close(*this);
  return true;
}

void SelfRepair::complete(base::Status /*status*/) {
  if (!context_.wait(*stopped_)) stopped_->complete({});
}

}  // namespace node
