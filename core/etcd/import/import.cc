#include "core/etcd/import/import.h"

#include <charconv>
#include <chrono>
#include <utility>

#include "core/etcd/import/conversion.h"
#include "core/etcd/import/directory_switch.h"
#include "core/etcd/peer_paths.h"
#include "core/node/group.h"
#include "core/node/parse.h"
#include "core/peer/bootstrap_check.h"
#include "core/peer/options.h"
#include "core/peer/sealed.h"

namespace etcd {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr base::Duration kImportRoundTimeout = seconds(1);
constexpr base::Duration kImportPollInterval = milliseconds(50);
constexpr base::Duration kEtcdPollInterval = seconds(1);  // while a peer runs etcd, which logs each failed request
constexpr base::Duration kEtcdSilence = seconds(5);       // a running etcd dials its peers several times a second
constexpr base::Duration kWaitLogInterval = seconds(30);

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

Import::~Import() { world_.clock.disarm(*this); }

void Import::start() {
  world_.observer.log(io::Level::info, "found etcd's data directory; reading it");
  queue_ = world_.workers.open_queue("import");
  queue_->submit(*this);
}

void Import::run() {
  if (!choice_.source) {
    job_status_ = read();
    return;
  }
  job_status_ = switch_directory(disks_, world_.random, config_, *choice_.source, [this]() -> base::Result<wal::State> {
    if (choice_.source->member != directory_->log.identity.member) return empty_log(*directory_, choice_.source->member);
    return convert_source(disks_.data, world_.random, *directory_, config_, choice_.term, timeouts_);
  });
}

base::Status Import::read() {
  if (base::Status undone = undo_unfinished_import(disks_, config_); !undone) return undone;
  base::Result<EtcdDirectory> directory = read_for_import(disks_, config_);
  if (!directory) return base::fail(directory.error());
  directory_ = std::move(*directory);
  return check_import_space(disks_.data, *directory_, config_);
}

void Import::finished() {
  if (!job_status_) return done_.complete(job_status_);
  if (choice_.source) {
    world_.observer.log(io::Level::info, "imported etcd's data; its files are kept, for the way back until the first write",
                        {{"directory", kBeforeImport}});
    return done_.complete({});
  }
  const EtcdLog& log = directory_->log;
  world_.observer.log(io::Level::info, "read etcd's data directory",
                      {{"cluster-id", base::to_text(log.identity.cluster)},
                       {"local-member-id", base::to_text(log.identity.member)},
                       {"last-term", as_log_number(log.last.term.value())},
                       {"last-index", as_log_number(log.last.index.value())},
                       {"database-index", as_log_number(directory_->applied.value())}});
  if (base::Status listening = listen(); !listening) return done_.complete(listening);
  round_.follow(node::peers_of(node::initial_configuration({log.identity.cluster, log.identity.member, directory_->members.current}),
                               log.identity.member));
  log_wait_at_ = world_.clock.now() + kImportRoundTimeout;
  on_timer();
}

base::Status Import::listen() {
  rpc::Server& peers = peers_.emplace(world_, peer::server_options(config_.tuning.peer));
  peers.add_unary(kPeerImportPath, *this);
  peers.add_unary(peer::kBootstrapPath, unavailable_);  // a member without data would take UNIMPLEMENTED for a confirmation
  peers.add_http("/raft/", *this);
  for (const io::Address& address : config_.listen_peer) {
    if (const base::Result<io::Address> bound = peers.listen(address); !bound) return base::fail(bound.error());
  }
  if (base::Status opened = metrics_listener_.open(config_.listen_metrics); !opened) return opened;
  probes_.emplace(world_, metrics_listener_, config_.listen_metrics);
  return {};
}

std::string Import::report() const { return own_report(directory_->log, choice_.source).SerializeAsString(); }

void Import::on_timer() {
  is_asking_ = true;
  round_.ask(kPeerImportPath, report(), kImportRoundTimeout);
}

void Import::on_round_over(std::vector<node::PeerResponse> responses) {
  is_asking_ = false;
  std::map<base::MemberId, ImportReport> reports;
  for (const node::PeerResponse& response : responses) {
    if (ImportReport one; response.answer && node::parse(one, *response.answer)) reports[response.member] = std::move(one);
  }
  base::Result<SourceChoice> choice = choose_source(*directory_, reports);
  if (!choice) return done_.complete(base::fail(choice.error()));
  if (!choice->source) return wait(choice->missing, reports);
  choice_ = std::move(*choice);
  const bool is_source = choice_.source->member == directory_->log.identity.member;
  world_.observer.log(io::Level::info,
                      is_source ? "this member has the most up-to-date etcd log; importing its data"
                                : "another member has imported its etcd data; this member will receive it as a snapshot",
                      {{"source-member-id", base::to_text(choice_.source->member)}});
  queue_->submit(*this);
}

void Import::wait(const std::vector<base::MemberId>& missing, const std::map<base::MemberId, ImportReport>& reports) {
  const base::Instant now = world_.clock.now();
  std::erase_if(etcd_heard_at_, [now](const auto& heard) { return heard.second + kEtcdSilence < now; });
  std::string members;
  bool has_etcd = false;
  for (const base::MemberId id : missing) {
    const bool runs_etcd = etcd_heard_at_.contains(id);
    has_etcd |= runs_etcd;
    members += (members.empty() ? "" : "; ") + base::to_text(id) + " (" + directory_->members.current.at(id).peer_urls.front() + ") ";
    if (reports.contains(id)) members += "runs lockstepd without etcd's data";
    else members += runs_etcd ? "still runs etcd" : "does not respond";
  }
  world_.clock.arm(*this, now + (has_etcd ? kEtcdPollInterval : kImportPollInterval));
  // Members that start together miss each other for a moment, which is not worth a warning.
  if (now < log_wait_at_ || (members == logged_wait_ && now < log_wait_at_ + kWaitLogInterval)) return;
  log_wait_at_ = now + kImportRoundTimeout;
  logged_wait_ = members;
  if (missing.empty()) return world_.observer.log(io::Level::info, "waiting for the member with the most up-to-date etcd log to import it");
  world_.observer.log(
      io::Level::warn, "waiting until all voting members run lockstepd; etcd's files are unchanged",
      {{"members", std::string_view(members)},
       {"advice", "stop etcd there and start lockstepd; if a member is lost, start etcd again and remove that member first"}});
}

void Import::handle(rpc::UnaryCall& call, std::string_view request) {
  const std::optional<std::string_view> bytes = peer::unseal(request, kPeerImportPath);
  ImportReport caller;
  if (!bytes || !node::parse(caller, *bytes)) return call.fail({rpc::StatusCode::unavailable, "the request was corrupted in transit"});
  call.respond(peer::seal(report(), kPeerImportPath));
  const bool ran_etcd = etcd_heard_at_.erase(base::MemberId(caller.own().member_id())) > 0;
  if (ran_etcd && !is_asking_ && !choice_.source) world_.clock.arm(*this, world_.clock.now());
}

void Import::handle(rpc::HttpCall& call) {
  const std::string_view from = call.request().header("x-server-from").value_or("");
  std::uint64_t id = 0;
  std::from_chars(from.data(), from.data() + from.size(), id, 16);
  if (directory_->members.current.contains(base::MemberId(id))) etcd_heard_at_[base::MemberId(id)] = world_.clock.now();
  // etcd stops itself at 403 and 410, and retries after this status.
  call.respond(rpc::http_error(404, "this member runs lockstepd, and waits until all members do"));
}

}  // namespace etcd
