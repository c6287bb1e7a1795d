#include "apps/lib/hosting/daemon/check.h"

#include <utility>
#include <vector>

#include "apps/lib/hosting/directory/data_directory_check.h"
#include "apps/lib/hosting/directory/log_directory.h"
#include "apps/lib/hosting/directory/paths.h"
#include "core/base/text.h"
#include "io/address.h"
#include "io/real/tls/credentials.h"

namespace hosting::inline lockstep_internal {
namespace {

std::string joined_urls(const std::vector<io::Address>& addresses) {
  std::vector<std::string> urls;
  urls.reserve(addresses.size());
  for (const io::Address& address : addresses) urls.push_back(io::to_url(address));
  return base::joined(urls, ",");
}

std::string cluster_text(const node::Config& config) {
  std::vector<std::string> members;
  for (const node::InitialMember& member : config.initial_cluster) {
    for (const std::string& url : member.peer_urls) members.push_back(member.name + "=" + url);
  }
  return base::joined(members, ",");
}

base::Status check_certificates(const TlsOptions& tls) {
  for (const auto* const side : {&tls.clients, &tls.members, &tls.upstream}) {
    // Self-signed certificates are only generated at startup.
    if (!*side || (!(*side)->verifies_dialled && !tls.self_signed.empty())) continue;
    if (base::Status checked = io::real::tls::Credentials(**side).check(); !checked) return checked;
  }
  return {};
}

}  // namespace

base::Status check_restart(const Settings& settings, const Host& host) {
  const Parsed<Member> member = settings.program->make_member(settings, host, false);
  if (!member) return base::fail(base::Code::invalid, member.error().text);
  if (base::Status looked = check_certificates(member->options.tls); !looked) return looked;
  return look_at_log(member->options.log);
}

Parsed<std::string> check(const Settings& settings, const Member& member, const std::string& import_text) {
  const ProcessOptions& options = member.options;
  const bool imports = !import_text.empty();
  base::Result<std::vector<std::string>> directory = imports ? std::vector<std::string>() : look_at_data_directory(settings, member);
  if (!directory) return refuse(ExitCode::failed, directory.error().detail);
  if (const base::Status looked = check_certificates(options.tls); !looked) return refuse(ExitCode::failed, looked.error().detail);
  if (const base::Status looked = look_at_log(options.log); !looked) return refuse(ExitCode::failed, looked.error().detail);

  const base::Result<LogPlace> place = imports ? LogPlace{options.log_directory, true, false}
                                               : look_at_log_directory(*settings.program, options.data_directory, options.log_directory);
  if (!place) return refuse(ExitCode::failed, place.error().detail);
  for (const bool is_log : {false, true}) {
    const base::Status usable =
        is_log && !place->needs_link ? base::Status() : check_writable(is_log ? place->directory : options.data_directory);
    if (usable) continue;
    const std::string why = (is_log ? "--wal-dir: " : "data directory ") + usable.error().detail;
    if (usable.error().code != base::Code::unavailable) return refuse(ExitCode::failed, why + "; choose another directory");
    directory->push_back(why + "; run the member as a user that can write there");
  }

  const node::Config& config = member.config;
  const bool has_log = place->has_log;
  std::string text = "member: " + config.name + "\n";
  text +=
      "data directory: " + options.data_directory + (has_log ? " (has data, so the initial cluster settings are ignored)\n" : " (new)\n");
  const base::Result<std::string> data_text = has_log ? settings.program->check_data(settings, options.data_directory) : std::string();
  if (!data_text) return refuse(ExitCode::failed, data_text.error().detail);
  text += import_text + *data_text;
  if (!options.log_directory.empty()) text += "WAL directory: " + place->directory + "\n";
  text += "client URLs: listens on " + joined_urls(config.listen_client) + ", advertises " +
          base::joined(config.advertise_client_urls, ",") + "\n";
  if (!config.listen_http.empty()) text += "client HTTP URLs: " + joined_urls(config.listen_http) + "\n";
  if (!config.listen_metrics.empty()) text += "metrics URLs: " + joined_urls(config.listen_metrics) + "\n";
  if (config.admin_socket) text += "administration socket: " + config.admin_socket->host + "\n";
  text += "peer URLs: listens on " + joined_urls(config.listen_peer) + ", advertises " +
          base::joined(config.initial_advertise_peer_urls, ",") + "\n";
  if (const std::string discovery = to_text(options.discovery); !has_log && !discovery.empty()) text += discovery + "\n";
  else if (!has_log) text += (config.is_joining ? "joins the existing cluster: " : "starts a new cluster: ") + cluster_text(config) + "\n";
  for (const auto& [name, value] : settings.values) {
    if (name == "check" || is_default(*settings.program->find_flag(name), value)) continue;
    const auto line = settings.lines.find(name);
    text += "  --" + name + "=" + (settings.program->is_secret(name) ? "…" : value) +
            (line == settings.lines.end() ? "" : "  (" + settings.file + ":" + std::to_string(line->second) + ")") + "\n";
  }
  for (const std::vector<std::string>* const warnings : {&options.warnings, &std::as_const(*directory)}) {
    for (const std::string& warning : *warnings) text += "warning: " + warning + "\n";
  }
  return text;
}

}  // namespace hosting
