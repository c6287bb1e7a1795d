#include "apps/lib/hosting/daemon/daemon.h"

#include "apps/lib/hosting/daemon/check.h"
#include "apps/lib/hosting/directory/data_directory_check.h"
#include "apps/lib/hosting/directory/log_directory.h"
#include "apps/lib/hosting/directory/paths.h"
#include "apps/lib/hosting/recording/recorded_flags.h"
#include "core/base/assert.h"
#include "core/node/server/application.h"
#include "io/real/tls/credentials.h"
#include "io/real/tls/issue.h"

namespace hosting::inline lockstep_internal {

namespace {

io::World world_on(const io::World& world, io::Disk& disk, io::Network& network) {
  return {world.clock, world.loop, disk, network, world.random, world.workers, world.observer};
}

node::Config with_tools(node::Config config, std::shared_ptr<ProcessTools> tools) {
  config.tools = std::move(tools);
  return config;
}

// Describes the TLS settings as etcd's log does.
std::string to_text(const io::real::tls::Settings& tls) {
  const std::string demands = tls.demands_certificates ? "true" : "false";
  return "cert = " + tls.own.certificate_file + ", key = " + tls.own.key_file + ", client-cert=" + tls.dialling.certificate_file +
         ", client-key=" + tls.dialling.key_file + ", trusted-ca = " + tls.trusted_ca_file + ", client-cert-auth = " + demands +
         ", crl-file = " + tls.revocation_file;
}

}  // namespace

Daemon::Daemon(const Settings& settings, const Host& host, const io::real::DataDirectory& directory, const Member& member,
               Handover& handover, Owner& owner)
    : settings_(settings),
      host_(host),
      directory_(directory),
      member_(member),
      handover_(handover),
      owner_(owner),
      renews_(member.config.planned_restarts != node::PlannedRestarts::off),
      options_(member.options),
      world_(directory,
             {.level = options_.log_level,
              .caller = settings.program->name(),
              .descriptor = 2,
              .format = options_.log.format,
              .writer = options_.log.writer},
             owner.guest()),
      tools_(std::make_shared<ProcessTools>(world_, *settings.program, owner.guest() != nullptr)),
      network_(world_.world()),
      disk_(world_.world().disk),
      host_names_(world_.loop()),
      discovery_(options_.discovery, world_),
      redaction_(settings.program->make_redaction()),
      recorder_({world_on(world_.world(), disk_, network_), with_tools(member.config, tools_), &host_names_, discovery_.finder()},
                {options_.flight_bytes, options_.data_directory, options_.flight_directory, head_of(settings, host), redaction_.get(),
                 renews_, handover.renewals}),
      server_(recorder_.surroundings().world, member.make_application(recorder_.surroundings().world, recorder_.surroundings().config),
              *this, recorder_.surroundings().names, recorder_.surroundings().finder) {
  handover_.sockets.is_collecting = false;
  world_.network().use_kept_sockets(handover_.sockets);
  if (options_.shares_ports) world_.network().share_ports();
  if (member.config.admin_socket) world_.network().restrict_to_owner(member.config.admin_socket->host);
  if (options_.skips_syncs) world_.disk().skip_syncs();
  for (const std::string& warning : options_.warnings) world_.world().observer.log(io::Level::warn, warning);
}

base::Status secure_network(const TlsOptions& tls, io::Observer& observer, io::tls::SecureNetwork& network) {
  for (const SelfSigned& wanted : tls.self_signed) {
    if (base::Status made = io::real::tls::provide_self_signed(wanted.directory, wanted.hosts, wanted.years); !made) return made;
  }
  for (const bool is_for_members : {true, false}) {
    const std::optional<io::real::tls::Settings>& settings = is_for_members ? tls.members : tls.clients;
    if (!settings) continue;
    const std::string text = to_text(*settings);
    observer.log(io::Level::info, is_for_members ? "starting with peer TLS" : "starting with client TLS",
                 {{"tls-info", std::string_view(text)}});
    auto credentials = std::make_shared<io::real::tls::Credentials>(*settings);
    if (base::Status checked = credentials->check(); !checked) return checked;
    if (is_for_members) network.secure_members(std::move(credentials));
    else network.secure_clients(std::move(credentials));
  }
  if (tls.upstream) {
    auto credentials = std::make_shared<io::real::tls::Credentials>(*tls.upstream);
    if (base::Status checked = credentials->check(); !checked) return checked;
    network.secure_upstream(std::move(credentials));
  }
  if (tls.monitors) network.secure_monitors(std::make_shared<io::real::tls::Credentials>(*tls.monitors));
  return {};
}

base::Status Daemon::secure() {
  if (base::Status secured = secure_network(options_.tls, world_.world().observer, network_); !secured) return secured;
  return discovery_.secure();
}

base::Status Daemon::run() {
  if (const base::Status secured = secure(); !secured) {
    recorder_.end({flight::EndKind::discarded, secured.error().detail});
    return base::fail(secured.error());
  }
  owner_.on_starting(*this);
  recorder_.mark(flight::Mark::start);
  server_.start();
  world_.run([this](base::Duration length) {
    recorder_.on_turn_over(length);
    if (renews_ && was_ready_ && !renewal_ && recorder_.needs_renewal()) begin_renewal();
    owner_.on_turn_over(*this);
  });
  owner_.on_ended(*this);

  if (failure_) recorder_.end({was_ready_ ? flight::EndKind::failed : flight::EndKind::refused, failure_->detail});
  else if (is_renewal()) recorder_.end({flight::EndKind::renewed, ""});
  else if (needs_restart_ && was_ready_) recorder_.end({flight::EndKind::failed, "the member was damaged, and began to repair itself"});
  else recorder_.end({flight::EndKind::stopped, ""});
  const io::real::TurnLengths& turns = world_.loop().lengths();
  const std::string lengths = turns.to_text();
  world_.world().observer.log(
      io::Level::info, "event loop turn durations",
      {{"turns", lengths}, {"longest-us", std::chrono::duration_cast<std::chrono::microseconds>(turns.longest()).count()}});
  // The log and the jobs go dead before the member that waits for them is destroyed.
  world_.abandon();
  if (failure_) return base::fail(*failure_);
  return {};
}

// The addresses for peers are the last that a member must bind.
bool Daemon::is_listening() {
  const node::Config& config = member_.config;
  const std::size_t count =
      config.listen_client.size() + config.listen_http.size() + config.listen_metrics.size() + config.listen_peer.size();
  return world_.network().listen_count() >= count;
}

// Repeats the checks of a start, and makes sure that it would open the files that this member uses.
base::Status Daemon::check_renewal(const DirectoryIdentity& directories) const {
  const std::string& path = options_.data_directory;
  if (base::Status same = check_paths(directories, path); !same) return same;
  if (base::Status present = check_open_files(path); !present) return present;
  if (base::Status writable = check_writable(path); !writable) return writable;
  if (const auto looked = look_at_data_directory(settings_, member_); !looked) return base::fail(looked.error());
  const base::Result<LogPlace> place = look_at_log_directory(*settings_.program, path, options_.log_directory);
  if (!place) return base::fail(place.error());
  if (!place->has_log || place->needs_link)
    return base::fail(base::Code::invalid, "the WAL that this member uses is no longer in " + place->directory + "; move it back");
  if (base::Status disk = recorder_.check_disk(); !disk) return disk;
  return check_restart(settings_, host_);
}

void Daemon::begin_renewal() {
  const auto check = [this, directories = *handover_.directories] { return check_renewal(directories); };
  renewal_.emplace(world_.world(), options_.flight_renew_interval, check, [this] {
    world_.world().observer.log(io::Level::info, "asking for a restart to renew the flight recording");
    recorder_.mark(flight::Mark::renewal);
    server_.plan_restart();
  });
}

void Daemon::on_ready() {
  was_ready_ = true;
  handover_.directories = identify(directory_);
  owner_.on_ready();
}

void Daemon::on_failed(const base::Error& error) {
  failure_ = error;
  world_.stop();
}

// Nothing went wrong (behaviour reference §7.5): the exit code is 0, and the supervisor need not restart the member.
void Daemon::on_removed(const base::Error& /*why*/) {
  is_removed_ = true;
  // Scripts look for etcd's line. But after --force-new-cluster, this directory may have the only copy of some writes.
  world_.world().observer.log(io::Level::warn, settings_.program->is_etcd() ? "data-dir used by this member must be removed"
                                                                            : "this data directory cannot be used again; move it away");
  server_.stop(*this);
}

void Daemon::on_restart_needed() {
  needs_restart_ = true;
  world_.stop();
}

void Daemon::stop() {
  ASSERT(!is_ending());
  is_stopping_ = true;
  handover_.sockets = {};
  recorder_.mark(flight::Mark::stop);
  server_.stop(*this);
}

void Daemon::set_log_level(io::Level level) {
  tools_->set_log_level(level);
  recorder_.mark(flight::Mark::log_level);
}

void Daemon::complete(base::Status status) {
  // A member that could not close its files cleanly recovers at the next start; the operator should know.
  if (!status && !failure_) failure_ = status.error();
  world_.stop();
}

}  // namespace hosting
