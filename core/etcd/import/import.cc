#include "core/etcd/import/import.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/base/number.h"
#include "core/etcd/import/conversion.h"
#include "core/etcd/import/directory_switch.h"
#include "core/etcd/peer_paths.h"
#include "core/node/group.h"
#include "core/node/parse.h"
#include "core/peer/bootstrap_check.h"
#include "core/peer/options.h"
#include "core/peer/sealed.h"

namespace etcd::inline lockstep_internal {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr base::Duration kImportRoundTimeout = seconds(1);
constexpr base::Duration kImportPollInterval = milliseconds(50);
constexpr base::Duration kEtcdPollInterval = seconds(1);  // while a peer runs etcd, which logs each failed request
constexpr base::Duration kEtcdSilence = seconds(5);       // a running etcd dials its peers several times a second
constexpr base::Duration kReportLifetime = seconds(5);    // several rounds of a peer, or the time in which it starts its server
constexpr base::Duration kWaitLogInterval = seconds(30);
constexpr std::size_t kUnknownCallersMax = 64;

std::int64_t as_log_number(std::uint64_t number) { return static_cast<std::int64_t>(number); }

}  // namespace

base::Result<EtcdDirectory> read_for_import(const ImportDisks& disks, const ServerConfig& config) {
  if (base::Status checked = check_only_etcd_data(disks, config); !checked) return base::fail(checked.error());
  base::Result<EtcdDirectory> directory = read_etcd_directory(disks, config.max_learners);
  if (!directory || !config.force_new_cluster) return directory;
  directory->has_open_change = false;
  EtcdMembers& members = directory->members;
  auto self = members.current.extract(directory->log.identity.member);
  self.mapped().is_learner = false;
  for (const auto& other : members.current) members.removed.insert(other.first);
  members.current.clear();
  members.current.insert(std::move(self));
  return directory;
}

Import::Import(const io::World& world, ImportDisks disks, const ServerConfig& config, node::RestoreTimeouts& timeouts, io::Completion& done)
    : world_(world), disks_(std::move(disks)), config_(config), timeouts_(timeouts), done_(done) {}

Import::~Import() = default;

void Import::start() {
  ASSERT(queue_ == nullptr);
  world_.observer.log(io::Level::info, "found etcd's data directory; reading it");
  // A large database takes long to read, and a liveness probe must not fail meanwhile.
  metrics_status_ = metrics_listener_.open(config_.listen_metrics);
  if (metrics_status_) probes_.emplace(world_, metrics_listener_, config_.listen_metrics);
  queue_ = world_.workers.open_queue("import");
  queue_->submit(*this);
}

void Import::run() {
  ASSERT(state_ == State::reading || state_ == State::switching);
  if (state_ == State::reading) job_status_ = read();
  else job_status_ = switch_directory(disks_, world_.random, config_, *choice_.source, [this] { return make_log(); });
}

base::Status Import::read() {
  if (base::Status undone = undo_unfinished_import(disks_, config_); !undone) return undone;
  base::Result<EtcdDirectory> directory = read_for_import(disks_, config_);
  if (!directory) return base::fail(directory.error());
  directory_ = std::move(*directory);
  ASSERT(directory_->members.current.contains(directory_->log.identity.member));
  digest_ = read_digest(disks_.data, *directory_, &timeouts_);
  if (digest_) return check_import_space(disks_, digest_->totals(), config_);
  const bool is_unreadable = digest_.error().code == base::Code::damaged || digest_.error().code == base::Code::invalid;
  if (!is_unreadable) return base::fail(digest_.error());
  // Another member may have a sound copy. A record takes more bytes in etcd's pages than in ours.
  return check_import_space(disks_, {{}, 0, directory_->database_bytes}, config_);
}

base::Result<wal::State> Import::make_log() {
  if (choice_.source->member != directory_->log.identity.member) return empty_log(*directory_, choice_.source->member);
  return convert_source(disks_.data, world_.random, *directory_, *digest_, config_, choice_.term, timeouts_);
}

void Import::finished() {
  ASSERT(state_ == State::reading || state_ == State::switching);
  if (!job_status_) return end(job_status_);
  if (state_ == State::reading) {
    if (base::Status begun = begin_comparing(); !begun) end(std::move(begun));
    return;
  }
  world_.observer.log(io::Level::info, "imported etcd's data; its files are kept, for the way back until the first write",
                      {{"directory", kBeforeImport}});
  end({});
}

void Import::end(base::Status status) {
  ASSERT(state_ != State::over);
  ASSERT(!status || state_ == State::switching);
  ASSERT(!is_asking_);
  state_ = State::over;
  done_.complete(std::move(status));
}

base::Status Import::begin_comparing() {
  const EtcdLog& log = directory_->log;
  world_.observer.log(io::Level::info, "read etcd's data directory",
                      {{"cluster-id", base::to_text(log.identity.cluster)},
                       {"local-member-id", base::to_text(log.identity.member)},
                       {"last-term", as_log_number(log.last.term.value())},
                       {"last-index", as_log_number(log.last.index.value())},
                       {"database-index", as_log_number(directory_->applied.value())}});
  if (const std::string warning = v2_warning(*directory_); !warning.empty()) world_.observer.log(io::Level::warn, warning);
  if (!digest_) {
    world_.observer.log(io::Level::warn, "this member's etcd database is unreadable; the import needs that of another member",
                        {{"error", std::string_view(digest_.error().detail)}});
  }

  rpc::Server& peers = peers_.emplace(world_, peer::server_options(config_.tuning.peer));
  peers.add_unary(kPeerImportPath, *this);
  peers.add_unary(peer::kBootstrapPath, unavailable_);  // this member cannot respond before its import has ended
  peers.add_http("/raft/", *this);
  for (const io::Address& address : config_.listen_peer) {
    if (const base::Result<io::Address> bound = peers.listen(address); !bound) return base::fail(bound.error());
  }
  if (!metrics_status_) return metrics_status_;

  state_ = State::comparing;
  round_.follow(node::peers_of(node::initial_configuration({log.identity.cluster, log.identity.member, directory_->members.current}),
                               log.identity.member));
  log_wait_at_ = world_.clock.now() + kImportRoundTimeout;
  on_timer();
  return {};
}

ImportReport Import::report() const {
  std::vector<const DatabaseReport*> others;
  for (const auto& [id, heard] : heard_) {
    if (heard.report.has_database()) others.push_back(&heard.report.database());
  }
  DatabaseReport database;
  if (digest_) database = digest_->report(others);
  else database.set_is_unreadable(true);
  return own_report(directory_->log, std::move(database), choice_.source);
}

void Import::on_timer() {
  ASSERT(state_ == State::comparing);
  is_asking_ = true;
  for (auto& [id, heard] : heard_) heard.came_during_round = false;
  sent_report_ = report().SerializeAsString();
  round_.ask(kPeerImportPath, sent_report_, kImportRoundTimeout);
}

void Import::add_response(base::MemberId peer, ImportReport report) {
  if (const auto known = heard_.find(peer); known != heard_.end() && !report.has_source() && !report.has_seen_caller()) {
    if (known->second.came_during_round) return world_.observer.reached(base::Mark::import_response_outdated);
    // Another server may have taken over the outdated URL of a peer that calls this member.
    if (!report.has_cluster_id() && known->second.report.has_cluster_id()) return;
  }
  heard_[peer] = {std::move(report), world_.clock.now()};
}

void Import::on_round_over(const std::vector<node::PeerResponse>& responses) {
  ASSERT(state_ == State::comparing);
  is_asking_ = false;
  const base::Instant now = world_.clock.now();
  std::erase_if(heard_, [now](const auto& one) { return one.second.at + kReportLifetime < now; });
  for (const node::PeerResponse& response : responses) {
    if (ImportReport one; response.answer && node::parse(one, *response.answer)) add_response(response.member, std::move(one));
  }
  ImportReports reports;
  for (const auto& [id, heard] : heard_) reports[id] = heard.report;
  const ImportReport& own = reports[directory_->log.identity.member] = report();
  // A member that refuses ends its process, so it first sends the report that its peers need to come to the same conclusion.
  if (own.SerializeAsString() != sent_report_) return on_timer();

  base::Result<SourceChoice> choice = choose_source(*directory_, reports);
  if (!choice) return end(base::fail(digest_ || directory_->members.current.size() > 1 ? choice.error() : digest_.error()));
  log_rejected(*choice);
  if (choice->source) begin_switching(std::move(*choice));
  else wait(choice->missing);
}

void Import::log_rejected(const SourceChoice& choice) {
  if (choice.rejected.empty() || std::exchange(has_logged_rejected_, true)) return;
  for (const auto& [id, reason] : choice.rejected) {
    world_.observer.log(io::Level::warn, "a member's etcd database is not imported; that member will receive the source's data",
                        {{"member-id", base::to_text(id)}, {"reason", "its database " + reason}});
  }
}

void Import::begin_switching(SourceChoice choice) {
  const EtcdLog& log = directory_->log;
  const bool is_source = choice.source->member == log.identity.member;
  const bool is_voter = !directory_->members.current.at(log.identity.member).is_learner;
  ASSERT(!is_voter || log.last <= choice.source->last);
  if (is_source) {
    ASSERT(is_voter);
    ASSERT(digest_.has_value());
    ASSERT(!choice.rejected.contains(log.identity.member));
  }
  world_.observer.log(io::Level::info,
                      is_source ? "this member has the most up-to-date etcd log; importing its data"
                                : "another member has imported its etcd data; this member will receive it as a snapshot",
                      {{"source-member-id", base::to_text(choice.source->member)}});
  choice_ = std::move(choice);
  state_ = State::switching;
  queue_->submit(*this);
}

void Import::wait(const std::vector<base::MemberId>& missing) {
  const base::Instant now = world_.clock.now();
  std::erase_if(etcd_heard_at_, [now](const auto& heard) { return heard.second + kEtcdSilence < now; });
  std::string members;
  bool has_etcd = false;
  for (const base::MemberId id : missing) {
    const bool runs_etcd = etcd_heard_at_.contains(id);
    has_etcd |= runs_etcd;
    members += (members.empty() ? "" : "; ") + base::to_text(id) + " (" + directory_->members.current.at(id).peer_urls.front() + ") ";
    if (heard_.contains(id)) members += "runs lockstepd without etcd's data";
    else members += runs_etcd ? "still runs etcd" : "does not respond";
  }
  world_.clock.arm(timer_, now + (has_etcd ? kEtcdPollInterval : kImportPollInterval));
  // Members that start together miss each other for a moment, which is not worth a warning.
  if (now < log_wait_at_ || (members == logged_wait_ && now < log_wait_at_ + kWaitLogInterval)) return;
  log_wait_at_ = now + kImportRoundTimeout;
  logged_wait_ = members;
  if (missing.empty()) return world_.observer.log(io::Level::info, "waiting for the member with the most up-to-date etcd log to import it");

  const bool has_other_data = std::ranges::any_of(missing, [this](base::MemberId id) { return heard_.contains(id); });
  constexpr std::string_view kOtherDataAdvice =
      "start that member on etcd's data directory; if you are restoring a backup, use the same tool on every member: stop all, delete "
      "their data directories, and run `lockstep snapshot restore` or `etcdutl snapshot restore` on each";
  // A member that does not respond may have finished its import. etcd cannot start there then, so no advice here may assume that it can.
  constexpr std::string_view kAdvice =
      "stop etcd there and start lockstepd, or read its log if it runs; if a member is lost for good, see \"A member is lost\" in "
      "docs/replace-etcd/migrating.md";
  world_.observer.log(io::Level::warn, "waiting until all voting members run lockstepd; this member has not changed etcd's files",
                      {{"members", std::string_view(members)}, {"advice", has_other_data ? kOtherDataAdvice : kAdvice}});
}

void Import::handle(rpc::UnaryCall& call, std::string_view request) {
  const std::optional<std::string_view> bytes = peer::unseal(request, kPeerImportPath);
  ImportReport caller;
  if (!bytes || !node::parse(caller, *bytes)) return call.fail({rpc::StatusCode::unavailable, "the request was corrupted in transit"});
  const wal::Identity& identity = directory_->log.identity;
  const base::MemberId peer(caller.own().member_id());
  // A member that lags may not know the caller, which needs hashes for its position all the same.
  const bool has_place = heard_.size() < kUnknownCallersMax || heard_.contains(peer) || directory_->members.current.contains(peer);
  if (caller.cluster_id() == identity.cluster.value() && peer != identity.member && has_place)
    heard_[peer] = {std::move(caller), world_.clock.now(), true};
  call.respond(peer::seal(report().SerializeAsString(), kPeerImportPath));
  const bool ran_etcd = etcd_heard_at_.erase(peer) > 0;
  if (ran_etcd && !is_asking_ && state_ == State::comparing) world_.clock.arm(timer_, world_.clock.now());
}

void Import::handle(rpc::HttpCall& call) {
  const std::string_view from = call.request().header("x-server-from").value_or("");
  const base::MemberId peer(base::leading_number<std::uint64_t>(from, 16).value_or(0));
  if (directory_->members.current.contains(peer)) {
    etcd_heard_at_[peer] = world_.clock.now();
    heard_.erase(peer);  // it has gone back to etcd
  }
  // etcd stops itself at 403 and 410, and retries after this status.
  call.respond(rpc::http_error(404, "this member runs lockstepd, and waits until all members do"));
}

}  // namespace etcd
