#include "apps/daemon/service_program.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "apps/daemon/settings/options.h"
#include "core/base/text.h"
#include "core/service/application.h"

namespace shell {
namespace {

// Without verified client certificates, no client could ever be an administrator.
Parsed<std::vector<std::string>> read_admins(const Settings& settings, const Member& member) {
  std::vector<std::string> names;
  for (const std::string& item : settings.list("admin-names")) {
    names.emplace_back(base::trimmed(item));
    if (names.back().empty()) return refuse(ExitCode::failed, "--admin-names contains an empty name; remove it");
    // A flight recording stores the list joined by commas.
    if (item.find(',') != std::string::npos) return refuse(ExitCode::failed, "--admin-names: a name cannot contain a comma: " + item);
  }
  if (names.empty()) return names;
  if (!boolean_of(settings, "client-cert-auth") || settings.get("trusted-ca-file").empty()) {
    return refuse(ExitCode::failed, "--admin-names lists names in client certificates; also set --client-cert-auth and --trusted-ca-file");
  }
  const std::vector<io::Address>& listen = member.config.listen_client;
  if (std::all_of(listen.begin(), listen.end(), [](const io::Address& one) { return one.security == io::Security::none; })) {
    return refuse(ExitCode::failed, "--admin-names requires TLS; add an https URL to --listen-client-urls");
  }
  if (!member.options.tls.clients || !member.options.tls.clients->demands_certificates) {
    return refuse(ExitCode::failed,
                  "--admin-names requires verified client certificates; replace --auto-tls with --cert-file and --key-file");
  }
  return names;
}

}  // namespace

ServiceProgram::ServiceProgram(std::string name, const std::string& service, std::uint32_t version, lockstep::ServiceFactory make_service)
    : Program(std::move(name), service), version_(version), make_service_(std::move(make_service)) {
  add_flags_after("client-cert-allowed-cn",
                  {{"admin-names", Kind::text, Support::used, "",
                    "comma-separated common names of the client certificates that may change the cluster and take backups; requires "
                    "--client-cert-auth and --trusted-ca-file; default: every client may"}});
  add_flags_after("enable-pprof", {{"enable-log-api", Kind::boolean, Support::used, "false",
                                    "let administrators read the replicated log, which holds every write request; the simulator's "
                                    "`drive` command needs it"}});
  set_help("data-dir", "path of the data directory; default: <name>." + service);
  set_default("initial-cluster-token", service);
  set_default("distributed-tracing-service-name", service);
}

std::string ServiceProgram::usage() const {
  return name() + ": one member of the replicated service " + service() + "\n\nusage: " + name() + " [flags]\n       " + name() +
         " replay RECORDING [flags]    run the service again on a flight recording; see `" + name() + " replay --help`\n";
}

std::string ServiceProgram::version_text() const { return service() + " version " + std::to_string(version_) + "\n" LOCKSTEP_BUILD "\n"; }

Parsed<Member> ServiceProgram::make_member(const Settings& settings, const Host& host, bool is_replay) const {
  Member member;
  Parsed<bool> filled = read_member(settings, host.address, is_replay, member.options, member.config);
  if (filled) filled = read_process(settings, member.options, member.config);
  if (filled) filled = read_connections(settings, member.options, member.config);
  if (!filled) return tl::unexpected(filled.error());
  use_memory_of(host.memory_bytes, member.options, member.config);
  if (const base::Status valid = node::validate(member.config, service::Options::default_tuning()); !valid) {
    return refuse(ExitCode::failed, valid.error().detail);
  }
  Parsed<std::vector<std::string>> admins = read_admins(settings, member);
  if (!admins) return tl::unexpected(admins.error());
  const bool has_log_api = boolean_of(settings, "enable-log-api");
  member.make_application = [this, has_log_api, names = std::move(*admins)](const io::World& world, const node::Config& config) {
    return service::make_application(world, make_service_(), {.config = config, .admins = names, .has_log_api = has_log_api});
  };
  return member;
}

}  // namespace shell
