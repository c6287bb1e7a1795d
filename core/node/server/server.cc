#include "core/node/server/server.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <optional>
#include <utility>

#include "core/base/assert.h"
#include "core/node/cluster/founding.h"
#include "core/node/cluster/published_members.h"
#include "core/node/command.h"
#include "core/node/forwarding/paths.h"
#include "core/node/group.h"
#include "core/node/lineage/lineage.h"
#include "core/node/maintenance/damage_notice.h"
#include "core/node/repair/self_repair.h"
#include "core/node/request/reconciler.h"
#include "core/node/request/upgrade_status.h"
#include "core/node/restart/planned_restart.h"
#include "core/node/server/application.h"
#include "core/node/server/client_port.h"
#include "core/node/server/early_client_listener.h"
#include "core/node/server/founding_port.h"
#include "core/node/server/membership_notifier.h"
#include "core/node/server/options.h"
#include "core/node/server/peer_service.h"
#include "core/node/server/running_member.h"
#include "core/node/server/starting_probes.h"
#include "core/node/server/startup.h"
#include "core/peer/member.h"

namespace node::inline lockstep_internal {

// The stage only moves forward, and any stage can go to stopping:
//   idle -> starting (startup.h) -> booting (the files are opened) -> publishing -> serving -> stopping -> stopped
// A failure leaves the stage unchanged and sets failed_. A member that repairs itself stays in `starting` or `booting`, until it stops for
// a restart.
class Server::Impl final : private StartupListener,
                           private replica::ReplicaListener,
                           private AppliedGroupListener,
                           private MembershipListener,
                           private DamageNoticeListener,
                           private io::Completion,
                           private FoundingListener,
                           private LineageListener,
                           private RepairHost,
                           private PlannedRestart::Listener,
                           private RunningMember::Listener {
 public:
  Impl(const io::World& world, std::unique_ptr<Application> application, ServerListener& listener, HostNames* names, ClusterFinder* finder);
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;
  ~Impl();

  void start();
  void stop(io::Completion& done);
  void plan_restart();
  void found(peer::FoundingCallback done);
  const std::vector<io::Address>& client_addresses() const;
  std::string metrics() const { return clients_ != nullptr && clients_->is_open() ? clients_->metrics() : std::string(); }

 private:
  enum class Stage : std::uint8_t { idle, starting, booting, publishing, serving, stopping, stopped };

  // Runs the steps of a shutdown in order: requests, then Raft, then the store.
  class Stopping final : public io::Completion {
   public:
    explicit Stopping(Impl& impl) : impl_(impl) {}
    // Without `done`, the listener is asked for a restart at the end. A later call with `done` cancels that.
    void begin(io::Completion* done, rpc::Drain drain = rpc::Drain::for_stop);
    void complete(base::Status status) override;  // the current step has finished
    void on_timer();                              // the grace period for requests has ended
    bool is_asked() const { return is_asked_; }

   private:
    enum class Step : std::uint8_t { none, requests, group, store, repair, lineage, workers, done };
    void leave_group();
    void close_store();
    void wait_for_repair();
    void wait_for_lineage();
    void wait_for_workers();

    Impl& impl_;
    io::Completion* done_ = nullptr;
    bool is_asked_ = false;
    base::Instant requests_until_;
    Step step_ = Step::none;
    io::Timer timer_{[this] { on_timer(); }};
  };

  void on_end_of_turn();
  base::Status on_flags_checked() override;
  base::Status listen_for_peers();
  void on_startup_over(base::Result<Joined> beginning) override;
  void on_started() override;
  void on_leader(base::MemberId leader) override;
  void on_stopped(const base::Error& why) override;
  void on_configuration() override { membership_notifier_.note(); }
  void on_group_applied() override { membership_notifier_.note(); }
  void on_membership_changed() override;
  void on_removal_due() override { fail_removed(); }
  void on_removed_elsewhere() override { fail_removed(); }
  void on_read_failed(const base::Error& error) override;
  void on_damage_reported(bool is_confirmed) override;
  void complete(base::Status status) override;  // the initial check has ended
  void on_founded() override;
  void on_held_below_floor() override;
  void on_publication_allowed() override;
  void on_foreign_history(const base::Error& why) override { fail(why); }
  void on_repair_step(RepairStep step) override;
  void on_fenced() override;
  void restart() override;
  void on_repair_failed(const base::Error& error) override { fail(error); }
  std::string_view restart_obstacle() override;
  void on_restart_asked() override { listener_.on_restart_asked(); }
  void on_restart_permitted() override;

  void on_repairs_loaded();
  void serve_repair_probes() { serve_probes("the member is repairing itself; use another member", &repair_); }
  void serve_probes(std::string_view reason, const Repairs* repairs);
  void await_founding();
  void adopt_peer_urls();
  void publish();
  void on_published();
  void agree_on(AgreedLevel level);
  base::Status check_opened();
  void fail(base::Error error);
  void fail_removed();
  void report_fatal_error();
  void stop_background();
  void stop_serving_work();
  void log_ready();
  void log_served(const io::Address& address, std::string_view traffic);

  const io::World world_;
  const std::unique_ptr<Application> application_;
  const Tuning& tuning_ = application_->tuning();
  Config config_;  // as given, except that a running member takes its peer URLs from the cluster
  ServerListener& listener_;
  Stage stage_ = Stage::idle;
  std::optional<base::Error> failed_;  // final
  bool is_removed_ = false;            // the failure is this member's removal
  bool is_fenced_ = false;             // the store of a running member was fenced
  bool is_restart_due_ = false;
  base::MemberId configured_;         // the ID by the flags, of a member without a WAL
  bool awaits_founding_ = false;      // it has no WAL, and has neither passed nor failed its bootstrap check
  bool had_log_ = false;              // it has run before
  bool is_notification_due_ = false;  // notify the listener of stage_ or failed_ on the next turn

  // These members are declared in dependency order, and destroyed in reverse.
  Machine& machine_ = application_->machine();
  Lineage lineage_{world_, config_, machine_, *this};
  PublishedMembers published_members_{machine_, member_, [this] { return lineage_.is_restored(); }};
  PeerService peer_service_{config_, lineage_};
  Startup startup_;
  SelfRepair repair_;
  peer::Member member_;  // its server's handlers belong to the fields above
  RequestTimeouts timeouts_;
  Leadership leadership_;
  MembershipNotifier membership_notifier_;
  std::unique_ptr<RunningMember> running_;            // from publishing on
  std::vector<std::unique_ptr<Founding>> foundings_;  // from publishing on, one per level
  std::optional<Reconciler> publisher_;               // from publishing on
  base::StoreGeneration publishing_store_;            // with which the publisher has begun
  EarlyClientListener early_listener_;                // open from the start
  std::unique_ptr<StartingProbes> probes_;            // while a member without a WAL boots
  std::unique_ptr<FoundingPort> founding_port_;       // likewise, if it awaits founding
  std::unique_ptr<ClientPort> clients_;               // from publishing on; only for metrics until the member serves
  std::optional<PlannedRestart> planned_restart_;     // from serving on
  DamageNotice damage_notice_;
  Stopping stopping_;
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

Server::Impl::Impl(const io::World& world, std::unique_ptr<Application> application, ServerListener& listener, HostNames* names,
                   ClusterFinder* finder)
    : world_(world),
      application_(std::move(application)),
      config_(application_->config()),
      listener_(listener),
      startup_(world_, config_, log_options(tuning_), names, finder, *this),
      repair_(world_, config_, tuning_, log_options(tuning_), machine_.store_options(), member_, machine_, *this),
      member_(world_, machine_, *this, peer_options(tuning_, lineage_)),
      timeouts_(world_.clock, config_.request_timeout()),
      membership_notifier_(world_, *this),
      early_listener_(world_, tuning_),
      damage_notice_(member_.world(), *this),
      stopping_(*this) {
  ASSERT(validate(config_, tuning_).has_value());
  machine_.set_group_listener(*this);
  machine_.state_marks() = StateHashes(tuning_.recent_state_hashes);
}

Server::Impl::~Impl() {
  if (running_ != nullptr) running_->context().is_stopped = true;  // calls that end now must start no new work
  lineage_.stop();
  repair_.stop();
  repair_.release();
}

// --- start ------------------------------------------------------------------------------------------

void Server::Impl::start() {
  ASSERT(stage_ == Stage::idle);
  application_->on_starting();
  stage_ = Stage::starting;
  repair_.load([this] { on_repairs_loaded(); });
}

void Server::Impl::on_repairs_loaded() {
  if (!repair_.is_replacing()) return startup_.start();
  if (base::Status listening = on_flags_checked(); !listening) return fail(listening.error());
  serve_repair_probes();
  repair_.resume();
}

// A client port with TLS cannot turn gRPC clients away before their first call, so its connections wait, as they do during any start.
void Server::Impl::serve_probes(std::string_view reason, const Repairs* repairs) {
  std::vector<io::Address> addresses = config_.listen_metrics;
  addresses.insert(addresses.end(), config_.listen_http.begin(), config_.listen_http.end());
  const std::vector<io::Address>& for_clients = first_client_addresses(config_);
  std::copy_if(for_clients.begin(), for_clients.end(), std::back_inserter(addresses),
               [](const io::Address& one) { return one.security == io::Security::none; });
  probes_.reset();
  probes_ = std::make_unique<StartingProbes>(world_, early_listener_, std::move(addresses), reason, repairs);
}

void Server::Impl::await_founding() {
  awaits_founding_ = true;
  serve_probes(peer::kAwaitsFoundingText, nullptr);
  if (!config_.admin_socket) return;
  founding_port_ = std::make_unique<FoundingPort>(world_, early_listener_, *config_.admin_socket, std::bind_front(&Impl::found, this));
}

void Server::Impl::found(peer::FoundingCallback done) {
  if (stopping_.is_asked() || failed_) return done(base::fail(base::Code::unavailable, "this member is stopping"));
  if (awaits_founding_ && member_.bootstrap().is_checking()) return member_.bootstrap().found(std::move(done));
  if (awaits_founding_ || stage_ < Stage::booting) return done(base::fail(base::Code::unavailable, "this member is starting"));
  done(base::fail(base::Code::invalid, "this member already belongs to a cluster"));
}

// Binds the ports before the member boots, so that peers and clients can connect, and a busy port is detected before anything is written.
base::Status Server::Impl::on_flags_checked() {
  for (const std::vector<io::Address>& addresses : {first_client_addresses(config_), config_.listen_http, config_.listen_metrics}) {
    if (base::Status opened = early_listener_.open(addresses); !opened) return opened;
  }
  if (base::Status listening = listen_for_peers(); !listening) return listening;
  // After a failure, ClientPort tries again and logs the error.
  if (config_.admin_socket) static_cast<void>(early_listener_.open({*config_.admin_socket}));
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

void Server::Impl::on_startup_over(base::Result<Joined> beginning) {
  ASSERT(stage_ == Stage::starting);
  if (!beginning && startup_.has_asked_to_join()) repair_.on_empty({});
  if (!beginning) return repair_.on_start_failed(beginning.error(), false, base::MemberId::none);
  if (base::Status loaded = lineage_.load(startup_.lineage()); !loaded) return fail(loaded.error());
  const bool has_log = beginning->identity.member == base::MemberId::none;
  had_log_ = has_log;
  if (config_.is_joining && !has_log) listener_.on_identified(beginning->identity.member);
  stage_ = Stage::booting;
  replica::Options options = replica_options(config_, tuning_);
  options.identity = beginning->identity;
  options.repair = repair_.listener();
  configured_ = options.identity.member;
  options.configuration = std::move(beginning->configuration);
  const bool is_founder = !has_log && !config_.is_joining;
  const bool is_strict = is_founder ? must_await_founding(config_, options.configuration.members.size()) : config_.awaits_founding;
  peer::BootstrapOptions bootstrap{peers_of(options.configuration, options.identity.member), config_.is_joining, &published_members_,
                                   is_strict};
  if (is_founder && is_strict) await_founding();
  else if (!has_log && !config_.listen_metrics.empty())
    probes_ = std::make_unique<StartingProbes>(world_, early_listener_, config_.listen_metrics);
  if (!has_log) repair_.on_empty(bootstrap.members);
  member_.start(std::move(options), std::move(bootstrap));
}

void Server::Impl::on_started() {
  ASSERT(stage_ == Stage::booting);
  awaits_founding_ = false;
  founding_port_.reset();
  probes_.reset();
  const wal::Identity identity = member_.replica().identity();
  listener_.on_identified(identity.member);
  world_.observer.log(io::Level::info, had_log_ ? "restarting local member" : "starting local member",
                      {{"cluster-id", to_text(identity.cluster)}, {"local-member-id", to_text(identity.member)}});
  lineage_.start(member_, leadership_);
  if (member_.replica().is_fenced()) {
    serve_repair_probes();
    return repair_.on_started_fenced();
  }
  if (base::Status opened = check_opened(); !opened) return fail(opened.error());
  if (machine_.members().is_removed(identity.member)) return fail_removed();
  stage_ = Stage::publishing;
  adopt_peer_urls();
  machine_.set_identity(identity.cluster, identity.member);
  RunningMember::Listener& running_listener = *this;
  const io::World& world = member_.world();
  const MemberParts parts{
      world, config_, tuning_, member_.replica(), machine_, timeouts_, leadership_, member_.transport(), running_listener, world.loop};
  running_ = std::make_unique<RunningMember>(parts, *application_, member_, running_listener);
  running_->context().is_restored = [this] { return lineage_.is_restored(); };
  running_->context().is_resuming = [this] { return lineage_.is_resuming(); };
  repair_.on_running(running_->context());
  peer_service_.begin(running_->cluster_context(), running_->alarm_for_others());
  clients_ = std::make_unique<ClientPort>(running_->cluster_context(), early_listener_);
  if (base::Status listening = clients_->listen_for_metrics(); !listening) return fail(listening.error());
  world_.observer.log(io::Level::info, "now serving peer/client/metrics", {{"local-member-id", to_text(identity.member)}});
  if (!had_log_ || !running_->application().begin_initial_check(*this)) publish();
}

void Server::Impl::complete(base::Status status) {
  if (failed_ || stopping_.is_asked()) return;
  status ? publish() : fail(status.error());
}

void Server::Impl::publish() { agree_on(feature_level(running_->context())); }

void Server::Impl::agree_on(AgreedLevel level) {
  FoundingListener& founding_listener = *this;
  foundings_.push_back(std::make_unique<Founding>(running_->context(), member_, std::move(level), founding_listener));
  foundings_.back()->start();
}

void Server::Impl::on_founded() {
  lineage_.on_level_set();
  const AgreedLevel* const own_level = running_->application().own_level();
  if (own_level != nullptr && foundings_.size() == 1) return agree_on(*own_level);
  lineage_.prepare_publication();
}

void Server::Impl::on_held_below_floor() {
  world_.observer.log(io::Level::warn,
                      "the cluster serves no clients until its feature level has risen: run this build on a majority of the members, stop "
                      "those that run an earlier release, and unless finalization is automatic, run `lockstep upgrade finalize`",
                      {{"feature-level", std::int64_t{to_number(machine_.members().level())}},
                       {"needed-level", std::int64_t{to_number(config_.lowest_served_level)}}});
  clients_->serve_administrators();
  running_->application().on_held_below_floor();
}

// A member publishes its name and its URLs through the log.
void Server::Impl::on_publication_allowed() {
  membershippb::Member member;
  member.set_id(member_.replica().identity().member.value());
  for (const std::string& url : config_.initial_advertise_peer_urls) member.mutable_raft_attributes()->add_peer_urls(url);
  member.mutable_member_attributes()->set_name(config_.name);
  for (const std::string& url : config_.advertise_client_urls) member.mutable_member_attributes()->add_client_urls(url);

  publishing_store_ = machine_.generation();
  publisher_.emplace(running_->context(), [this](const Reconciler::Result& /*result*/) { on_published(); });
  publisher_->propose_until_applied(encode_command(kPublishCommand, member));
}

// The flag may be wrong: its default may be the URL of another member on this machine, or it may predate a member update.
void Server::Impl::adopt_peer_urls() {
  const raft::Member* const self = member_.replica().configuration().find(member_.replica().identity().member);
  if (self == nullptr) return;
  if (const base::Result<membershippb::Member> known = context_of(*self)) {
    config_.initial_advertise_peer_urls.assign(known->raft_attributes().peer_urls().begin(), known->raft_attributes().peer_urls().end());
  }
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

void Server::Impl::on_leader(base::MemberId leader) {
  leadership_.on_leader(leader, world_.clock.now());
  if (running_ != nullptr) running_->on_leader(leader);
  if (running_ != nullptr) repair_.on_cluster_changed();
  if (!foundings_.empty()) foundings_.back()->on_leader();
  const std::string self = to_text(member_.replica().identity().member);
  const std::string term = to_text(member_.replica().status().term);
  if (leader == base::MemberId::none) {
    return world_.observer.log(io::Level::info, "raft.node: " + self + " lost leader at term " + term);
  }
  if (leader == member_.replica().identity().member) world_.observer.log(io::Level::info, self + " became leader at term " + term);
  world_.observer.log(io::Level::info, "raft.node: " + self + " elected leader " + to_text(leader) + " at term " + term);
}

void Server::Impl::on_published() {
  ASSERT(stage_ == Stage::publishing);
  const std::string self = to_text(member_.replica().identity().member);
  const std::string cluster = to_text(member_.replica().identity().cluster);
  world_.observer.log(io::Level::info, "published local member to cluster through raft",
                      {{"local-member-id", std::string_view(self)},
                       {"local-member-name", std::string_view(config_.name)},
                       {"cluster-id", std::string_view(cluster)}});
  if (base::Status listening = clients_->listen(); !listening) return fail(listening.error());
  if (base::Status serving = running_->application().on_serving(); !serving) return fail(serving.error());
  ASSERT(!running_->context().is_below_floor());
  clients_->health().set_serving(true);
  stage_ = Stage::serving;
  running_->context().is_serving = true;
  log_ready();
  is_notification_due_ = true;
  world_.loop.on_next_turn(hook_);
}

void Server::Impl::log_ready() {
  world_.observer.log(io::Level::info, "ready to serve client requests");
  for (const io::Address& address : clients_->addresses()) log_served(address, clients_->http_addresses().empty() ? "grpc+http" : "grpc");
  for (const io::Address& address : clients_->http_addresses()) log_served(address, "http");
  if (config_.finalizes_manually && upgrade_status(running_->context()).awaits_operator()) {
    world_.observer.log(io::Level::warn,
                        "an upgrade waits to be finalized: once all members run this build and you no longer want to roll back, run "
                        "`lockstep upgrade finalize`");
  }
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

// --- membership -------------------------------------------------------------------------------------

void Server::Impl::on_membership_changed() {
  if (!failed_ && !stopping_.is_asked()) repair_.on_cluster_changed();
  if (running_ == nullptr || running_->context().is_stopped || failed_) return;
  running_->on_group();
  // A snapshot may cover the entry of the publication, which this member then never applies.
  if (publisher_ && publisher_->is_pending() && publishing_store_ != machine_.generation()) on_publication_allowed();
  if (clients_ != nullptr) clients_->set_learner(running_->context().is_learner);
  if (machine_.members().is_removed(member_.replica().identity().member)) membership_notifier_.note_removal();
}

// --- failure ----------------------------------------------------------------------------------------

void Server::Impl::on_stopped(const base::Error& why) {
  awaits_founding_ = false;
  const bool is_start = stage_ == Stage::booting && !member_.replica().is_fenced() && !failed_ && !stopping_.is_asked();
  is_start ? repair_.on_start_failed(why, true, configured_) : fail(repair_.explained(why));
}

void Server::Impl::on_read_failed(const base::Error& error) {
  if (failed_ || stopping_.is_asked() || !repair_.on_read_failed(error)) fail(repair_.explained(error));
}

void Server::Impl::on_repair_step(RepairStep step) {
  if (step == RepairStep::wal_damaged && stage_ == Stage::booting) serve_repair_probes();
  listener_.on_repair_step(step);
}

void Server::Impl::on_fenced() {
  running_->refuse_requests();
  if (failed_ || stopping_.is_asked()) return;
  is_fenced_ = true;
  stop_serving_work();
  world_.loop.on_next_turn(hook_);
}

void Server::Impl::restart() {
  if (failed_ || stopping_.is_asked()) return;
  is_restart_due_ = true;
  world_.loop.on_next_turn(hook_);
}

// Notifies the listener on a separate turn, because our caller is still on the stack.
void Server::Impl::fail(base::Error error) {
  // Requests that still pass the gates must not reach a stopped replica.
  if (running_ != nullptr) running_->refuse_requests();
  if (failed_ || stopping_.is_asked()) return;
  failed_ = std::move(error);
  stop_background();
  is_notification_due_ = true;
  world_.loop.on_next_turn(hook_);
}

// The message is etcd's (behaviour reference §7.5).
void Server::Impl::fail_removed() {
  if (failed_ || stopping_.is_asked()) return;
  world_.observer.log(io::Level::warn, "server error", {{"error", "the member has been permanently removed from the cluster"}});
  is_removed_ = true;
  fail({base::Code::invalid, "the member has been permanently removed from the cluster"});
}

// Stops this member's background work.
void Server::Impl::stop_background() {
  repair_.stop();
  stop_serving_work();
}

void Server::Impl::stop_serving_work() {
  repair_.stop_running();
  lineage_.stop();
  membership_notifier_.forget();
  probes_.reset();
  if (!foundings_.empty()) foundings_.back()->stop();
  if (publisher_) publisher_->cancel();
  if (planned_restart_) planned_restart_->stop();
  if (running_ != nullptr) running_->stop();
}

void Server::Impl::on_end_of_turn() {
  if (is_fenced_) clients_->close();
  if (is_restart_due_ && !failed_) {
    world_.observer.log(io::Level::info, "restarting the member to continue its repair");
    return stopping_.begin(nullptr);
  }
  if (!std::exchange(is_notification_due_, false) || (is_fenced_ && !failed_)) return;
  if (!failed_) {
    // Another member may restart only when this one's supervisor knows that it is ready.
    PlannedRestart::Listener& restart_listener = *this;
    planned_restart_.emplace(running_->context(), restart_listener);
    return listener_.on_ready();
  }
  early_listener_.close();
  if (clients_ != nullptr) clients_->close();
  member_.fall_silent();
  if (is_removed_) return listener_.on_removed(*failed_);
  const bool has_files = stage_ >= Stage::booting;
  if (!has_files || failed_->code != base::Code::damaged || !config_.reports_damage) return report_fatal_error();
  const std::optional<replica::Replica::Self> self = member_.replica().self();
  const PeerAddresses others = self ? peers_of(self->group, self->identity.member) : PeerAddresses();
  if (others.empty()) return report_fatal_error();
  damage_notice_.begin(self->identity, others, leadership_.leader(), config_.request_timeout());
}

void Server::Impl::on_damage_reported(bool is_confirmed) {
  world_.observer.log(io::Level::error, is_confirmed ? "another member has raised the CORRUPT alarm for this member"
                                                     : "no other member could raise the CORRUPT alarm for this member");
  report_fatal_error();
}

void Server::Impl::report_fatal_error() {
  world_.observer.log(io::Level::error, "member stopped after a fatal error", {{"error", std::string_view(failed_->detail)}});
  listener_.on_failed(*failed_);
}

// --- stop -------------------------------------------------------------------------------------------

void Server::Impl::stop(io::Completion& done) {
  world_.observer.log(io::Level::info, "closing " + std::string(application_->name()) + " server",
                      {{"name", std::string_view(config_.name)}});
  hook_.cancel();
  damage_notice_.stop();
  stopping_.begin(&done);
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

void Server::Impl::Stopping::begin(io::Completion* done, rpc::Drain drain) {
  ASSERT(done_ == nullptr);
  done_ = done;
  if (std::exchange(is_asked_, true)) return;
  impl_.stop_background();
  impl_.early_listener_.close();
  if (!impl_.startup_.stop(*this)) return;  // complete() continues
  impl_.stage_ = Stage::stopping;
  if (impl_.clients_ == nullptr || !impl_.clients_->is_open()) return leave_group();
  step_ = Step::requests;
  const base::Instant now = impl_.world_.clock.now();
  requests_until_ = now + impl_.config_.request_timeout();
  // New clients wait during a restart, so only unfinished writes may delay it for long.
  impl_.world_.clock.arm(timer_, drain == rpc::Drain::for_restart ? now + impl_.config_.election_timeout : requests_until_);
  impl_.clients_->drain(*this, drain);
}

void Server::Impl::Stopping::on_timer() {
  ASSERT(step_ == Step::requests);
  const base::Instant now = impl_.world_.clock.now();
  if (now < requests_until_ && impl_.member_.replica().waiting_count() > 0)
    return impl_.world_.clock.arm(timer_, now + impl_.config_.heartbeat_interval);
  leave_group();
}

void Server::Impl::Stopping::complete(base::Status /*status*/) {
  switch (step_) {
    case Step::none: impl_.stage_ = Stage::stopping; return leave_group();
    case Step::requests: timer_.disarm(); return leave_group();
    case Step::group: return close_store();
    case Step::store: return wait_for_repair();
    case Step::repair: return wait_for_lineage();
    case Step::lineage: return wait_for_workers();
    case Step::workers: break;
    case Step::done: ASSERT(false && "stopped twice");
  }
  step_ = Step::done;
  impl_.stage_ = Stage::stopped;
  impl_.world_.observer.log(io::Level::info, "closed " + std::string(impl_.application_->name()) + " server",
                            {{"name", std::string_view(impl_.config_.name)}});
  done_ != nullptr ? done_->complete({}) : impl_.listener_.on_restart_needed();
}

void Server::Impl::Stopping::leave_group() {
  step_ = Step::group;
  if (impl_.running_ != nullptr) impl_.running_->refuse_requests();
  if (impl_.clients_ != nullptr) impl_.clients_->close();
  impl_.member_.leave(*this);
}

void Server::Impl::Stopping::close_store() {
  step_ = Step::store;
  if (!impl_.machine_.is_open()) return complete({});
  impl_.machine_.close(*this);
}

void Server::Impl::Stopping::wait_for_repair() {
  step_ = Step::repair;
  if (!impl_.repair_.wait(*this)) complete({});
}

void Server::Impl::Stopping::wait_for_lineage() {
  step_ = Step::lineage;
  if (!impl_.lineage_.wait(*this)) complete({});
}

void Server::Impl::Stopping::wait_for_workers() {
  step_ = Step::workers;
  if (!impl_.application_->wait_for_workers(*this)) complete({});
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

}  // namespace node
