#include "apps/lib/hosting/daemon/service_program.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "apps/lib/client/founding.h"
#include "apps/lib/hosting/daemon/handlers/handler_notes.h"
#include "apps/lib/hosting/daemon/service_flags.h"
#include "apps/lib/hosting/directory/paths.h"
#include "apps/lib/hosting/evolution/text_file.h"
#include "apps/lib/hosting/settings/ignored_settings.h"
#include "apps/lib/hosting/settings/open_administration.h"
#include "apps/lib/hosting/settings/options.h"
#include "apps/lib/hosting/settings/release.h"
#include "apps/lib/runs/executable_id.h"
#include "core/base/text.h"
#include "core/service/evolution/comparison.h"
#include "core/service/request/callers.h"
#include "core/service/server/application.h"
#include "core/service/validation.h"
#include "io/real/data_directory.h"

namespace hosting::inline lockstep_internal {
namespace {

// Without an authenticator or verified client certificates, no client could ever have one of these names.
Parsed<std::vector<std::string>> read_admins(const Settings& settings, const Member& member, bool has_authenticator) {
  std::vector<std::string> names;
  for (const std::string& item : settings.list("admin-names")) {
    names.emplace_back(base::trimmed(item));
    if (names.back().empty()) return refuse(ExitCode::failed, "--admin-names contains an empty name; remove it");
    // A flight recording stores the list joined by commas.
    if (item.find(',') != std::string::npos) return refuse(ExitCode::failed, "--admin-names: a name cannot contain a comma: " + item);
  }
  const std::vector<io::Address>& listen = member.config.listen_client;
  const auto socket_count = std::count(names.begin(), names.end(), service::kUnixSocketAdmin);
  if (socket_count > 0 && std::none_of(listen.begin(), listen.end(), io::is_unix_socket)) {
    return refuse(ExitCode::failed, "--admin-names=unix: names the clients on a Unix socket; add a unix:// URL to --listen-client-urls");
  }
  if (std::cmp_equal(socket_count, names.size()) || has_authenticator) return names;
  if (!boolean_of(settings, "client-cert-auth") || settings.get("trusted-ca-file").empty()) {
    return refuse(ExitCode::failed, "--admin-names lists names in client certificates; also set --client-cert-auth and --trusted-ca-file");
  }
  if (std::all_of(listen.begin(), listen.end(), [](const io::Address& one) { return one.security == io::Security::none; })) {
    return refuse(ExitCode::failed, "--admin-names requires TLS; add an https URL to --listen-client-urls");
  }
  if (!member.options.tls.clients || !member.options.tls.clients->demands_certificates) {
    return refuse(ExitCode::failed,
                  "--admin-names requires verified client certificates; replace --auto-tls with --cert-file and --key-file");
  }
  return names;
}

// A program that embeds the member may change its working directory, so its socket gets an absolute path.
Parsed<io::Address> admin_socket_of(const Member& member, bool is_embedded) {
  const std::string path = member.options.data_directory + "/" + std::string(io::real::kAdminSocketName);
  const node::Config& config = member.config;
  for (const std::vector<io::Address>* const addresses : {&config.listen_client, &config.listen_http, &config.listen_metrics}) {
    for (const io::Address& address : *addresses) {
      if (!io::is_unix_socket(address) || normal_path(address.host) != normal_path(path)) continue;
      return refuse(ExitCode::failed, path + " is the member's administration socket; remove it from the URLs to listen on");
    }
  }
  std::error_code error;
  return io::Address{is_embedded ? std::filesystem::absolute(path, error).string() : path, 0};
}

// Returns an example value in JSON, or an empty string if the suggested first call omits the field.
std::string_view sample_value(const google::protobuf::FieldDescriptor& field) {
  using Field = google::protobuf::FieldDescriptor;
  const bool is_plain = !field.is_repeated() && field.containing_oneof() == nullptr && field.message_type() == nullptr;
  if (!is_plain || field.type() == Field::TYPE_ENUM || field.type() == Field::TYPE_BOOL) return {};
  if (field.type() == Field::TYPE_BYTES) return "\"aGVsbG8=\"";
  return field.type() == Field::TYPE_STRING ? "\"hello\"" : "1";
}

}  // namespace

base::Result<std::unique_ptr<lockstep::Service>> make_valid_service(const lockstep::ServiceFactory& make_service) {
  std::unique_ptr<lockstep::Service> made = make_service ? make_service() : nullptr;
  if (made == nullptr) return base::fail(base::Code::invalid, "the service's factory returned null");
  if (const base::Status valid = service::validate(*made); !valid) return base::fail(valid.error());
  return made;
}

ServiceProgram::ServiceProgram(std::string name, const std::string& service, std::uint32_t version, lockstep::ServiceFactory make_service,
                               bool has_authenticator)
    : Program(std::move(name), service), version_(version), has_authenticator_(has_authenticator), make_service_(std::move(make_service)) {
  add_flags_after(
      "client-cert-allowed-cn",
      {{"admin-names", Kind::text, Support::used, "",
        "comma-separated common names of the client certificates that may change the cluster and take backups; requires "
        "--client-cert-auth and --trusted-ca-file, except for the name `unix:`, which stands for all clients on a Unix socket, and for "
        "the names that the service's authenticator returns; default: only the clients on admin.sock in the data directory may"}});
  add_flags_after("peer-skip-client-san-verification",
                  {{"unsafe-no-peer-auth", Kind::boolean, Support::used, "false",
                    "listen for peers beyond the loopback interface without authenticating them; whatever reaches that port can then "
                    "change the members, and read and write all data"}});
  add_flags_after(
      "enable-pprof",
      {{"enable-ui-rows", Kind::boolean, Support::used, "false", "let administrators read the tables' rows in /ui"},
       {"enable-edit", Kind::boolean, Support::used, "false", "let administrators read and change rows with the command `edit`"}});
  add_flags_after(
      "self-repair",
      {{"handler-timeout", Kind::duration, Support::used, "1m",
        "end the process if a handler other than a delivery runs for this long outside the store's reads, and count that as its crash; at least "
        "100ms; 0: no limit"},
       {"unsafe-skip-schema-check", Kind::boolean, Support::used, "false",
        "start even if this build does not fit the stored schema, and replace that once all members run it; rows are not converted"},
       {"unsafe-skip-replay-check", Kind::boolean, Support::used, "false",
        "start even if this build gives another state than the previous one for the last log entries, which may change acknowledged writes"},
       {"unsafe-skip-index-check", Kind::boolean, Support::used, "false",
        "serve without comparing the indexes and migrations with this build's functions; an index may then miss rows or admit duplicates"}});
  if (has_authenticator_) {
    set_help("admin-names",
             "comma-separated names of the authenticated callers, or common names of client certificates, that may change the cluster and "
             "take backups; default: only the clients on admin.sock in the data directory may");
  }
  set_default("cors", "");
  set_help("cors", "comma-separated origins of the web pages that may call the member, with their ports; *: any; default: none");
  set_default("host-whitelist", "");
  set_help("host-whitelist",
           "comma-separated host names that HTTP requests without TLS may use, besides IP addresses, localhost and the names that the "
           "member advertises; *: any");
  set_help("data-dir", "path of the data directory; default: <name>." + service);
  set_default("metrics", "extensive");  // /ui shows the latency of each method
  set_default("upgrade-finalization", "manual");
  set_default("initial-cluster-token", service);
  set_default("distributed-tracing-service-name", service);
}

base::Status ServiceProgram::add_own_flags(const lockstep::Flags& flags) {
  if (base::Status valid = validate(flags, *this); !valid) return valid;
  own_flags_ = flags;
  for (lockstep::detail::FlagDefinition flag : flags.definitions()) {
    if (flag.is_required) flag.help += " (required)";
    if (flag.is_secret) flag.help += " (secret)";
    std::string fallback;
    add_own_flag(daemon_flag(flag, fallback));
  }
  return {};
}

void ServiceProgram::use_monitor(std::shared_ptr<HandlerNotes> monitor) {
  monitor_ = std::move(monitor);
  libraries_ = runs::libraries_id();  // before a lookup of a host name can load more
}

void ServiceProgram::embed(Connect connect) {
  connect_ = std::move(connect);
  set_default("listen-client-urls", "");
}

std::shared_ptr<io::Redaction> ServiceProgram::make_redaction() const {
  return has_authenticator_ ? std::make_shared<service::CredentialRedaction>() : nullptr;
}

// The service may depend on the flags, which its first object has not seen.
Parsed<bool> ServiceProgram::check_service(const Settings& settings) const {
  if (Parsed<bool> checked = check_values(own_flags_, settings); !checked) return checked;
  if (own_flags_.definitions().empty() && !has_authenticator_) return true;
  const auto made = make_valid_service(make_service_);
  if (!made) return refuse(ExitCode::failed, made.error().detail);
  const lockstep::detail::Definition& definition = lockstep::detail::definition_of(**made);
  if (definition.name != service() || definition.version != version_ || definition.authenticator.has_value() != has_authenticator_) {
    return refuse(ExitCode::failed, "the service's name and version, and whether it calls authenticate_with(), must not depend on flags");
  }
  if (!has_authenticator_) return true;
  if (!*definition.authenticator) return refuse(ExitCode::failed, definition.authenticator->error().message);
  if (!**definition.authenticator) return refuse(ExitCode::failed, "the service has passed an empty function to authenticate_with()");
  return true;
}

std::string ServiceProgram::usage() const {
  std::string text = name() + ": one member of the replicated service " + service() + "\n\nusage: " + name() + " [flags]\n";
  for (const std::string_view line :
       {"dev [flags]                 run three members on this machine",
        "replay RECORDING [flags]    run the service again on a flight recording", "dump SOURCE [flags]         print the service's tables",
        "edit FILE [flags]           repair a few rows", "schema [flags]              print the schema, or compare this build with one",
        "upgrade check BACKUP        run the upgrade to this build on a copy",
        "archive COMMAND [flags]     restore or rehearse from a log archive"}) {
    text.append("       " + name() + " ").append(line).append("; see `" + name() + " ").append(line.substr(0, line.find(' '))) +=
        " --help`\n";
  }
  return text;
}

std::string ServiceProgram::first_call(const std::string& endpoint) const {
  const std::unique_ptr<lockstep::Service> sample = make_service_();
  const lockstep::detail::Definition& definition = lockstep::detail::definition_of(*sample);
  const auto responds = [&definition](const auto& one) { return !one.may_wait && !one.is_stream && one.until > definition.version; };
  const auto found = std::ranges::find_if(definition.methods, responds);
  const lockstep::detail::Method& method = found != definition.methods.end() ? *found : definition.methods.front();

  std::string fields;
  for (int i = 0; i < method.request->GetDescriptor()->field_count(); ++i) {
    const google::protobuf::FieldDescriptor& field = *method.request->GetDescriptor()->field(i);
    const std::string_view value = sample_value(field);
    if (!value.empty()) fields.append(fields.empty() ? "\"" : ", \"").append(field.name()).append("\": ").append(value);
  }
  const std::string credentials = definition.authenticator ? " -H \"Authorization: Bearer $TOKEN\"" : "";
  return "curl" + credentials + " -d '{" + fields + "}' " + endpoint + "/" + service() + "/" + method.name;
}

bool ServiceProgram::try_founding(const std::filesystem::path& data_directory) const {
  const base::Status founded = client::request_founding({(data_directory / io::real::kAdminSocketName).string(), 0});
  return founded || founded.error().code != base::Code::unavailable;
}

// The member may be running, so this reads the copy that it keeps beside its store.
base::Result<std::string> ServiceProgram::check_data(const Settings& settings, const std::string& directory) const {
  if (boolean_of(settings, "unsafe-skip-schema-check")) return "schema: not compared, because of --unsafe-skip-schema-check\n";
  const base::Result<std::string> text = evolution::read_text_file(directory + "/" + kSchemaCopyPath);
  const base::Result<service::StoredSchema> stored = text ? service::parse_schema(*text) : base::fail(text.error());
  if (!stored) return "schema: not compared, because the member has not noted a stored one; a start compares it if there is one\n";
  const base::Status fits = check_fit(*stored, service::declared_schema(service::Schema(make_service_())));
  if (!fits) return base::fail(fits.error());
  return "schema: this build fits the stored one of version " + std::to_string(stored->version) + "\n";
}

std::string ServiceProgram::version_text() const { return service() + " version " + std::to_string(version_) + "\n" + build_text() + "\n"; }

Parsed<Member> ServiceProgram::make_member(const Settings& settings, const Host& host, bool is_replay) const {
  Member member;
  Parsed<bool> filled = read_member(settings, host.address, is_replay, member.options, member.config);
  if (filled) filled = read_process(settings, member.options, member.config);
  if (filled) filled = read_connections(settings, member.options, member.config);
  if (!filled) return std::unexpected(filled.error());
  use_memory_of(host.memory_bytes, member.options, member.config);
  if (const base::Status valid = node::validate(member.config, service::Options::default_tuning()); !valid) {
    return refuse(ExitCode::failed, valid.error().detail);
  }
  Parsed<std::vector<std::string>> admins = read_admins(settings, member, has_authenticator_);
  if (!admins) return std::unexpected(admins.error());
  const Parsed<io::Address> admin_socket = admin_socket_of(member, connect_ != nullptr);
  if (!admin_socket) return std::unexpected(admin_socket.error());
  member.config.admin_socket = *admin_socket;
  member.config.awaits_founding = true;
  if (const Parsed<bool> safe = check_peer_authentication(settings, member); !safe) return std::unexpected(safe.error());
  if (boolean_of(settings, "enable-ui-rows") && !member.config.has_json_gateway) {
    return refuse(ExitCode::failed, "--enable-ui-rows requires --enable-grpc-gateway");
  }
  if (!are_variables_set_) filled = set_variables(own_flags_, settings);
  // A replay has neither the secrets nor the files, and calls no function that needs them.
  if (filled && !is_replay) filled = check_service(settings);
  if (filled && !is_replay) filled = refuse_ignored_settings(settings, member);
  if (!filled) return std::unexpected(filled.error());
  if (!are_variables_set_) are_variables_set_ = !is_replay;
  const base::Duration handler_timeout = duration_of(settings, "handler-timeout");
  if (handler_timeout != base::Duration() && handler_timeout < std::chrono::milliseconds(100)) {
    return refuse(ExitCode::failed, "--handler-timeout must be at least 100ms, or 0 for no limit");
  }
  service::Options options;
  options.admins = std::move(*admins);
  options.is_admin_peer = [path = admin_socket->host](std::string_view peer) { return peer == path; };
  options.has_ui_rows = boolean_of(settings, "enable-ui-rows");
  options.has_edits = boolean_of(settings, "enable-edit");
  options.skipped_checks = {boolean_of(settings, "unsafe-skip-replay-check"), boolean_of(settings, "unsafe-skip-index-check"),
                            boolean_of(settings, "unsafe-skip-schema-check")};
  options.make_service = make_service_;
  options.handler_watch = monitor_;
  options.libraries = libraries_;
  member.make_application = [this, options, handler_timeout, directory = member.options.data_directory](const io::World& world,
                                                                                                        const node::Config& config) {
    std::unique_ptr<lockstep::Service> made = make_service_();
    if (monitor_ != nullptr) monitor_->on_member_starting(directory, lockstep::detail::definition_of(*made), handler_timeout);
    service::Options own = options;
    own.config = config;
    if (connect_) connect_(world, own);
    return service::make_application(world, std::move(made), std::move(own));
  };
  return member;
}

void ServiceProgram::on_stopped() const {
  if (monitor_ != nullptr) monitor_->write_notes();
}

}  // namespace hosting
