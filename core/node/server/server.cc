#include "core/node/server/server.h"

#include <functional>
#include <optional>
#include <utility>

#include "core/base/assert.h"
#include "core/node/cluster/published_members.h"
#include "core/node/forwarding/paths.h"
#include "core/node/group.h"
#include "core/node/lineage/lineage.h"
#include "core/node/repair/self_repair.h"
#include "core/node/request/upgrade_status.h"
#include "core/node/restart/planned_restart.h"
#include "core/node/server/application.h"
#include "core/node/server/client_port.h"
#include "core/node/server/failure.h"
#include "core/node/server/membership_notifier.h"
#include "core/node/server/options.h"
#include "core/node/server/peer_service.h"
#include "core/node/server/publication.h"
#include "core/node/server/running_member.h"
#include "core/node/server/starting_ports.h"
#include "core/node/server/startup.h"
#include "core/peer/member.h"

namespace node::inline lockstep_internal {

// continue_start() has the steps of the start, and Stopping::begin_step() those of the stop.
//
// Invariants:
//   - The stage only moves forward, and any stage can go to `stopping`.
//   - A failure leaves the stage unchanged. So does a repair, until the member stops for its restart.
//   - The listener hears of readiness or of a failure on a turn of its own, and of neither once a stop has begun.
class Server::Impl final : private replica::ReplicaListener, private RepairHost, private ReadFailure {
 public:
  Impl(const io::World& world, std::unique_ptr<Application> application, ServerListener& listener, HostNames* names, ClusterFinder* finder);
  ~Impl();

  void start();
  void stop(io::Completion& done);
  void plan_restart();
  void found(peer::FoundingCallback done);
  const std::vector<io::Address>& client_addresses() const;
  std::string metrics() const { return clients_ != nullptr && clients_->is_open() ? clients_->metrics() : std::string(); }
  void check_invariants() const;

 private:
  enum class Stage : std::uint8_t { idle, loading_repairs, identifying, booting, publishing, serving, stopping, stopped };

  class Stopping final : public io::Completion {
   public:
    explicit Stopping(Impl& impl) : impl_(impl) {}
    // Without `done`, the listener is asked for a restart at the end. A later call with `done` cancels that.
    void begin(io::Completion* done, rpc::Drain drain = rpc::Drain::for_stop);
    void complete(base::Status /*status*/) override { continue_stop(); }
    bool is_asked() const { return step_ != Step::none; }

   private:
    enum class Step : std::uint8_t { none, startup, requests, group, store, repair, lineage, workers, done };
    void continue_stop();
    bool begin_step();
    bool drain_requests();
    void on_grace_over();

    Impl& impl_;
    io::Completion* done_ = nullptr;
    rpc::Drain drain_ = rpc::Drain::for_stop;
    base::Instant requests_until_;
    Step step_ = Step::none;
    io::Timer grace_timer_{[this] { on_grace_over(); }};
  };

  void on_started() override;
  void on_leader(base::MemberId leader) override;
  void on_stopped(const base::Error& why) override;
  void on_configuration() override { membership_notifier_.note(); }
  void on_read_failed(const base::Error& error) override;
  void on_repair_step(RepairStep step) override;
  void on_fenced() override;
  void restart() override;
  void on_repair_failed(const base::Error& error) override { fail(error); }
  void on_removed_elsewhere() override;

  Machine& machine() const { return application_->machine(); }
  const Tuning& tuning() const { return application_->tuning(); }
  bool is_ending() const { return failure_.has_happened() || stopping_.is_asked(); }
  bool has_run_before() const { return beginning_.identity.member == base::MemberId::none; }

  void continue_start();
  void resume_replacement();
  base::Status bind_ports();
  base::Status listen_for_peers();
  void on_identified(base::Result<Joined> beginning);
  void boot();
  base::Status check_opened();
  void adopt_peer_urls();
  void run();
  bool on_checked(const base::Status& status);
  void on_held_below_floor();
  void on_published();
  void serve();
  void log_served(const io::Address& address, std::string_view traffic);

  void on_membership_changed();
  void fail(base::Error error, Failure::Kind kind = Failure::Kind::error);
  void stop_background();
  void stop_serving_work();
  void notify_listener();
  void allow_planned_restarts();
  std::string_view restart_obstacle();
  void on_restart_permitted();

  const io::World world_;
  const std::unique_ptr<Application> application_;
  Config config_;  // as given, except that a running member takes its peer URLs from the cluster
  ServerListener& listener_;
  Stage stage_ = Stage::idle;
  Joined beginning_;        // from booting on; empty if the member has a WAL
  bool is_fenced_ = false;  // the store of a running member was fenced
  bool is_restart_due_ = false;

  // These members are declared in dependency order, and destroyed in reverse.
  Lineage lineage_{world_, config_, machine(), {[this] { publication_->publish(); }, [this](const base::Error& why) { fail(why); }}};
  PublishedMembers published_members_{machine(), member_, [this] { return lineage_.is_restored(); }};
  PeerService peer_service_{config_, lineage_};
  Startup startup_;
  SelfRepair repair_;
  peer::Member member_;  // its server's handlers belong to the fields above
  RequestTimeouts timeouts_{world_.clock, config_.request_timeout()};
  Leadership leadership_;
  MembershipNotifier membership_notifier_{world_, [this] { on_membership_changed(); }, [this] { on_removed_elsewhere(); }};
  std::unique_ptr<RunningMember> running_;  // from publishing on
  std::optional<Publication> publication_;  // likewise
  StartingPorts ports_{world_, config_, tuning()};
  std::unique_ptr<ClientPort> clients_;            // from publishing on; only for metrics until the member serves
  std::optional<PlannedRestart> planned_restart_;  // once the listener knows that the member is ready
  Failure failure_{member_.world(), listener_};
  Stopping stopping_{*this};
  io::EndOfTurn notification_{[this] { notify_listener(); }};
};

Server::Impl::Impl(const io::World& world, std::unique_ptr<Application> application, ServerListener& listener, HostNames* names,
                   ClusterFinder* finder)
    : world_(world),
      application_(std::move(application)),
      config_(application_->config()),
      listener_(listener),
      startup_(world_, config_, log_options(tuning()), names, finder,
               {[this] { return bind_ports(); }, io::call_to<&Impl::on_identified>(this)}),
      repair_(world_, config_, tuning(), log_options(tuning()), machine().store_options(), member_, machine(), *this),
      member_(world_, machine(), *this, peer_options(tuning(), lineage_)) {
  ASSERT(validate(config_, tuning()).has_value());
  machine().set_on_group_applied([this] { membership_notifier_.note(); });
  machine().state_marks() = StateHashes(tuning().recent_state_hashes);
}

Server::Impl::~Impl() {
  if (running_ != nullptr) running_->context().is_stopped = true;  // calls that end now must start no new work
  lineage_.stop();
  repair_.stop();
  repair_.release();
}

void Server::Impl::check_invariants() const {
  const bool is_stopping = stage_ >= Stage::stopping;
  ASSERT(!is_stopping || stopping_.is_asked());
  if (!is_stopping) ASSERT((running_ != nullptr) == (stage_ >= Stage::publishing));
  if (!is_stopping) ASSERT(!planned_restart_ || stage_ == Stage::serving);
  ASSERT((running_ != nullptr) == publication_.has_value());
  member_.check_invariants();
  if (machine().is_open()) machine().backend().check_invariants();
}

// --- start ------------------------------------------------------------------------------------------

void Server::Impl::start() {
  ASSERT(stage_ == Stage::idle);
  application_->on_starting();
  continue_start();
}

// Begins the next step. The function that each comment names ends that step, and comes here again unless the member fails or repairs itself.
void Server::Impl::continue_start() {
  switch (stage_) {
    case Stage::idle: stage_ = Stage::loading_repairs; return repair_.load([this] { continue_start(); });
    case Stage::loading_repairs:
      stage_ = Stage::identifying;  // on_identified()
      return repair_.is_replacing() ? resume_replacement() : startup_.start();
    case Stage::identifying:
      stage_ = Stage::booting;  // on_started()
      return boot();
    case Stage::booting:
      stage_ = Stage::publishing;  // on_published()
      return run();
    case Stage::publishing: stage_ = Stage::serving; return serve();
    case Stage::serving:
    case Stage::stopping:
    case Stage::stopped: break;
  }
  ASSERT(false && "the start is over");
}

void Server::Impl::resume_replacement() {
  if (base::Status bound = bind_ports(); !bound) return fail(bound.error());
  ports_.serve_repair_probes(repair_);
  repair_.resume();
}

// The ports are bound before the member boots, so that peers and clients can connect, and a busy port is found before anything is written.
base::Status Server::Impl::bind_ports() {
  if (base::Status bound = ports_.bind(); !bound) return bound;
  if (base::Status listening = listen_for_peers(); !listening) return listening;
  ports_.bind_admin_socket();
  return {};
}

base::Status Server::Impl::listen_for_peers() {
  if (config_.listen_peer.empty()) return {};
  rpc::Server& peers = member_.server();
  peer_service_.add_to(peers);
  peer_service_.add_ungated(kPeerReportPath, [this](std::string_view /*request*/) { return repair_.report(); });
  peer_service_.add_ungated(kPeerRepairPath, [this](std::string_view request) { return repair_.on_repair_request(request); });
  peer_service_.add_ungated(kPeerFencePath, [this](std::string_view request) { return repair_.on_fence_request(request); });
  peer_service_.add_ungated(
      kPeerRestartPath, [this](std::string_view request) { return planned_restart_ ? planned_restart_->respond(request) : std::nullopt; });
  application_->add_to(peer_service_);
  for (const io::Address& address : config_.listen_peer) {
    const base::Result<io::Address> bound = peers.listen(address);
    if (!bound) return base::fail(bound.error());
    const std::string text = io::to_text(*bound);
    world_.observer.log(io::Level::info, "serving peer traffic", {{"address", std::string_view(text)}});
  }
  return {};
}

void Server::Impl::on_identified(base::Result<Joined> beginning) {
  ASSERT(stage_ == Stage::identifying);
  if (!beginning && startup_.has_asked_to_join()) repair_.on_empty({});
  if (!beginning) return repair_.on_start_failed(beginning.error(), false, base::MemberId::none);
  if (base::Status loaded = lineage_.load(startup_.lineage()); !loaded) return fail(loaded.error());
  beginning_ = std::move(*beginning);
  if (config_.is_joining && !has_run_before()) listener_.on_identified(beginning_.identity.member);
  continue_start();
}

// Opens the files. A member without a WAL first passes the bootstrap check.
void Server::Impl::boot() {
  replica::Options options = replica_options(config_, tuning());
  options.identity = beginning_.identity;
  options.configuration = beginning_.configuration;
  options.repair = repair_.listener();
  const bool is_founder = !has_run_before() && !config_.is_joining;
  const bool is_strict = is_founder ? must_await_founding(config_, options.configuration.members.size()) : config_.awaits_founding;
  peer::BootstrapOptions bootstrap{peers_of(options.configuration, options.identity.member), config_.is_joining, &published_members_,
                                   is_strict};
  if (is_founder && is_strict) ports_.await_founding(std::bind_front(&Impl::found, this));
  else if (!has_run_before()) ports_.serve_metrics_probes();
  if (!has_run_before()) repair_.on_empty(bootstrap.members);
  member_.start(std::move(options), std::move(bootstrap));
}

void Server::Impl::found(peer::FoundingCallback done) {
  if (is_ending()) return done(base::fail(base::Code::unavailable, "this member is stopping"));
  if (ports_.awaits_founding() && member_.bootstrap().is_checking()) return member_.bootstrap().found(std::move(done));
  if (ports_.awaits_founding() || stage_ < Stage::booting) return done(base::fail(base::Code::unavailable, "this member is starting"));
  done(base::fail(base::Code::invalid, "this member already belongs to a cluster"));
}

void Server::Impl::on_started() {
  ASSERT(stage_ == Stage::booting);
  ports_.on_booted();
  const wal::Identity identity = member_.replica().identity();
  listener_.on_identified(identity.member);
  world_.observer.log(io::Level::info, has_run_before() ? "restarting local member" : "starting local member",
                      {{"cluster-id", to_text(identity.cluster)}, {"local-member-id", to_text(identity.member)}});
  lineage_.start(member_, leadership_);
  if (member_.replica().is_fenced()) {
    ports_.serve_repair_probes(repair_);
    return repair_.on_started_fenced();
  }
  if (base::Status opened = check_opened(); !opened) return fail(opened.error());
  if (machine().members().is_removed(identity.member)) return on_removed_elsewhere();
  continue_start();
}

// Checks that this server may run in the cluster that its files describe.
base::Status Server::Impl::check_opened() {
  if (base::Status opened = application_->check_opened(); !opened) return opened;
  const raft::Configuration& group = member_.replica().configuration();
  const std::size_t learners = learner_count(group);
  if (!group.is_joint() && learners > config_.max_learners) {
    return base::fail(base::Code::invalid,
                      std::string(wire_error(ErrorId::too_many_learners).text) + ": start this member with a higher --max-learners");
  }
  return {};
}

// The flag may be wrong: its default may be the URL of another member on this machine, or it may predate a member update.
void Server::Impl::adopt_peer_urls() {
  const raft::Member* const self = member_.replica().configuration().find(member_.replica().identity().member);
  if (self == nullptr) return;
  if (const base::Result<membershippb::Member> known = context_of(*self)) {
    config_.initial_advertise_peer_urls.assign(known->raft_attributes().peer_urls().begin(), known->raft_attributes().peer_urls().end());
  }
}

// Creates the parts that need a running replica, and begins the publication.
void Server::Impl::run() {
  const wal::Identity identity = member_.replica().identity();
  adopt_peer_urls();
  machine().set_identity(identity.cluster, identity.member);
  const io::World& world = member_.world();
  const MemberParts parts{world, config_,   tuning(), member_.replica(), machine(), timeouts_, leadership_, member_.transport(),
                          *this, world.loop};
  running_ = std::make_unique<RunningMember>(parts, *application_, member_, [this] { on_removed_elsewhere(); });
  Context& context = running_->context();
  context.is_restored = [this] { return lineage_.is_restored(); };
  context.is_resuming = [this] { return lineage_.is_resuming(); };
  const Publication::Callbacks callbacks{io::call_to<&Impl::on_checked>(this), [this] { on_held_below_floor(); },
                                         [this] { on_published(); }};
  publication_.emplace(context, member_, lineage_, callbacks);
  repair_.on_running(context);
  peer_service_.begin(running_->cluster_context(), running_->alarm_for_others());
  clients_ = std::make_unique<ClientPort>(running_->cluster_context(), ports_.listener());
  if (base::Status listening = clients_->listen_for_metrics(); !listening) return fail(listening.error());
  world_.observer.log(io::Level::info, "now serving peer/client/metrics", {{"local-member-id", to_text(identity.member)}});
  publication_->begin(has_run_before());
}

bool Server::Impl::on_checked(const base::Status& status) {
  if (is_ending()) return false;
  if (!status) fail(status.error());
  return status.has_value();
}

void Server::Impl::on_held_below_floor() {
  clients_->serve_administrators();
  running_->application().on_held_below_floor();
}

void Server::Impl::on_published() {
  ASSERT(stage_ == Stage::publishing);
  if (base::Status listening = clients_->listen(); !listening) return fail(listening.error());
  if (base::Status serving = running_->application().on_serving(); !serving) return fail(serving.error());
  continue_start();
}

void Server::Impl::serve() {
  ASSERT(!running_->context().is_below_floor());
  clients_->health().set_serving(true);
  running_->context().is_serving = true;
  world_.observer.log(io::Level::info, "ready to serve client requests");
  for (const io::Address& address : clients_->addresses()) log_served(address, clients_->http_addresses().empty() ? "grpc+http" : "grpc");
  for (const io::Address& address : clients_->http_addresses()) log_served(address, "http");
  if (config_.finalizes_manually && upgrade_status(running_->context()).awaits_operator()) {
    world_.observer.log(io::Level::warn,
                        "an upgrade waits to be finalized: once all members run this build and you no longer want to roll back, run "
                        "`lockstep upgrade finalize`");
  }
  world_.loop.on_next_turn(notification_);
}

void Server::Impl::log_served(const io::Address& address, std::string_view traffic) {
  const std::string text = io::to_text(address);
  world_.observer.log(io::Level::info,
                      address.security == io::Security::clients ? "serving client traffic securely"
                                                                : "serving client traffic insecurely; this is strongly discouraged!",
                      {{"traffic", traffic}, {"address", std::string_view(text)}});
}

const std::vector<io::Address>& Server::Impl::client_addresses() const {
  ASSERT(clients_ != nullptr);
  return clients_->addresses();
}

// --- the cluster ------------------------------------------------------------------------------------

void Server::Impl::on_leader(base::MemberId leader) {
  leadership_.on_leader(leader, world_.clock.now());
  if (running_ != nullptr) running_->on_leader(leader);
  if (running_ != nullptr) repair_.on_cluster_changed();
  if (publication_) publication_->on_leader();
  const std::string self = to_text(member_.replica().identity().member);
  const std::string term = to_text(member_.replica().status().term);
  if (leader == base::MemberId::none) {
    return world_.observer.log(io::Level::info, "raft.node: " + self + " lost leader at term " + term);
  }
  if (leader == member_.replica().identity().member) world_.observer.log(io::Level::info, self + " became leader at term " + term);
  world_.observer.log(io::Level::info, "raft.node: " + self + " elected leader " + to_text(leader) + " at term " + term);
}

void Server::Impl::on_membership_changed() {
  if (!is_ending()) repair_.on_cluster_changed();
  if (running_ == nullptr || running_->context().is_stopped || failure_.has_happened()) return;
  running_->on_group();
  publication_->on_membership_changed();
  if (clients_ != nullptr) clients_->set_learner(running_->context().is_learner);
  if (machine().members().is_removed(member_.replica().identity().member)) membership_notifier_.note_removal();
}

// --- failure ----------------------------------------------------------------------------------------

void Server::Impl::on_stopped(const base::Error& why) {
  ports_.on_boot_failed();
  const bool is_start = stage_ == Stage::booting && !member_.replica().is_fenced() && !is_ending();
  is_start ? repair_.on_start_failed(why, true, beginning_.identity.member) : fail(repair_.explained(why));
}

void Server::Impl::on_read_failed(const base::Error& error) {
  if (is_ending() || !repair_.on_read_failed(error)) fail(repair_.explained(error));
}

void Server::Impl::on_repair_step(RepairStep step) {
  if (step == RepairStep::wal_damaged && stage_ == Stage::booting) ports_.serve_repair_probes(repair_);
  listener_.on_repair_step(step);
}

void Server::Impl::on_fenced() {
  running_->refuse_requests();
  if (is_ending()) return;
  is_fenced_ = true;
  stop_serving_work();
  world_.loop.on_next_turn(notification_);
}

void Server::Impl::restart() {
  if (is_ending()) return;
  is_restart_due_ = true;
  world_.loop.on_next_turn(notification_);
}

void Server::Impl::fail(base::Error error, Failure::Kind kind) {
  // Requests that still pass the gates must not reach a stopped replica.
  if (running_ != nullptr) running_->refuse_requests();
  if (is_ending()) return;
  failure_.record(std::move(error), kind);
  stop_background();
  world_.loop.on_next_turn(notification_);
}

// The message is etcd's (behaviour reference §7.5).
void Server::Impl::on_removed_elsewhere() {
  if (is_ending()) return;
  world_.observer.log(io::Level::warn, "server error", {{"error", "the member has been permanently removed from the cluster"}});
  fail({base::Code::invalid, "the member has been permanently removed from the cluster"}, Failure::Kind::removal);
}

void Server::Impl::stop_background() {
  repair_.stop();
  stop_serving_work();
}

void Server::Impl::stop_serving_work() {
  repair_.stop_running();
  lineage_.stop();
  membership_notifier_.forget();
  ports_.stop_probes();
  if (publication_) publication_->stop();
  if (planned_restart_) planned_restart_->stop();
  if (running_ != nullptr) running_->stop();
}

void Server::Impl::notify_listener() {
  if (is_fenced_) clients_->close();
  if (failure_.awaits_report()) {
    ports_.listener().close();
    if (clients_ != nullptr) clients_->close();
    member_.fall_silent();
    const bool tells_peers = stage_ >= Stage::booting && failure_.is_damage() && config_.reports_damage;
    return failure_.report(tells_peers ? member_.replica().self() : std::nullopt, leadership_.leader(), config_.request_timeout());
  }
  if (failure_.has_happened()) return;
  if (is_restart_due_) {
    world_.observer.log(io::Level::info, "restarting the member to continue its repair");
    return stopping_.begin(nullptr);
  }
  if (stage_ != Stage::serving || is_fenced_) return;
  // Another member may restart only when this one's supervisor knows that it is ready.
  allow_planned_restarts();
  listener_.on_ready();
}

// --- planned restarts -------------------------------------------------------------------------------

void Server::Impl::allow_planned_restarts() {
  ASSERT(!planned_restart_);
  const PlannedRestart::Callbacks callbacks{[this] { return restart_obstacle(); }, [this] { listener_.on_restart_asked(); },
                                            [this] { on_restart_permitted(); }};
  planned_restart_.emplace(running_->context(), callbacks);
}

void Server::Impl::plan_restart() {
  ASSERT(planned_restart_ && config_.planned_restarts != PlannedRestarts::off);
  planned_restart_->begin();
}

std::string_view Server::Impl::restart_obstacle() {
  if (clients_->store_readers().readers > 0) return "a backup or a hash of the store is in progress";
  // A replay has another listener, so it takes the recorded result.
  if (!world_.random.replay_hook().verdict(listener_.can_restart())) return "this member could not start again; see its earlier warning";
  if (!check_opened())
    return "this member could not start again: the cluster has more learners than its --max-learners, or a newer version";
  return {};
}

void Server::Impl::on_restart_permitted() {
  ASSERT(stage_ == Stage::serving);
  world_.observer.log(io::Level::info, "restarting the member with the cluster's permission");
  listener_.on_restart_permitted();
  stopping_.begin(nullptr, rpc::Drain::for_restart);
}

// --- stop -------------------------------------------------------------------------------------------

void Server::Impl::stop(io::Completion& done) {
  world_.observer.log(io::Level::info, "closing " + std::string(application_->name()) + " server",
                      {{"name", std::string_view(config_.name)}});
  notification_.cancel();
  failure_.stop();
  stopping_.begin(&done);
}

void Server::Impl::Stopping::begin(io::Completion* done, rpc::Drain drain) {
  ASSERT(done_ == nullptr);
  done_ = done;
  if (is_asked()) return;
  drain_ = drain;
  continue_stop();
}

// Returns true if the step has to wait. It then completes this object.
bool Server::Impl::Stopping::begin_step() {
  switch (step_) {
    case Step::startup:
      impl_.stop_background();
      impl_.ports_.listener().close();
      return !impl_.startup_.stop(*this);
    case Step::requests: impl_.stage_ = Stage::stopping; return drain_requests();
    case Step::group:
      if (impl_.running_ != nullptr) impl_.running_->refuse_requests();
      if (impl_.clients_ != nullptr) impl_.clients_->close();
      impl_.member_.leave(*this);
      return true;
    case Step::store:
      if (!impl_.machine().is_open()) return false;
      impl_.machine().close(*this);
      return true;
    case Step::repair: return impl_.repair_.wait(*this);
    case Step::lineage: return impl_.lineage_.wait(*this);
    case Step::workers: return impl_.application_->wait_for_workers(*this);
    case Step::none:
    case Step::done: break;
  }
  return false;
}

void Server::Impl::Stopping::continue_stop() {
  ASSERT(step_ != Step::done);
  grace_timer_.disarm();
  while (step_ != Step::done) {
    step_ = static_cast<Step>(std::to_underlying(step_) + 1);
    if (begin_step()) return;
  }
  impl_.stage_ = Stage::stopped;
  impl_.world_.observer.log(io::Level::info, "closed " + std::string(impl_.application_->name()) + " server",
                            {{"name", std::string_view(impl_.config_.name)}});
  done_ != nullptr ? done_->complete({}) : impl_.listener_.on_restart_needed();
}

bool Server::Impl::Stopping::drain_requests() {
  if (impl_.clients_ == nullptr || !impl_.clients_->is_open()) return false;
  const base::Instant now = impl_.world_.clock.now();
  requests_until_ = now + impl_.config_.request_timeout();
  // New clients wait during a restart, so only unfinished writes may delay it for long.
  impl_.world_.clock.arm(grace_timer_, drain_ == rpc::Drain::for_restart ? now + impl_.config_.election_timeout : requests_until_);
  impl_.clients_->drain(*this, drain_);
  return true;
}

void Server::Impl::Stopping::on_grace_over() {
  ASSERT(step_ == Step::requests);
  const base::Instant now = impl_.world_.clock.now();
  if (now >= requests_until_ || impl_.member_.replica().waiting_count() == 0) return continue_stop();
  impl_.world_.clock.arm(grace_timer_, now + impl_.config_.heartbeat_interval);
}

// --- public interface -------------------------------------------------------------------------------

Server::Server(const io::World& world, std::unique_ptr<Application> application, ServerListener& listener, HostNames* names,
               ClusterFinder* finder)
    : impl_(std::make_unique<Impl>(world, std::move(application), listener, names, finder)) {}
Server::~Server() = default;
void Server::start() { impl_->start(); }
void Server::stop(io::Completion& done) { impl_->stop(done); }
void Server::found(std::function<void(const base::Status& result)> done) { impl_->found(std::move(done)); }
void Server::plan_restart() { impl_->plan_restart(); }
const std::vector<io::Address>& Server::client_addresses() const { return impl_->client_addresses(); }
std::string Server::metrics() const { return impl_->metrics(); }
void Server::check_invariants() const { impl_->check_invariants(); }

}  // namespace node
