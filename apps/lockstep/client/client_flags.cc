#include "apps/lockstep/client/client_flags.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <iterator>
#include <utility>

#include "apps/lockstep/bench/options.h"
#include "apps/lockstepd/values.h"
#include "core/base/text.h"

namespace lockstep {

namespace {

constexpr Flag kConnectionFlags[] = {
    {"cacert", "FILE", "CA bundle (PEM) for the server's certificate; default: the system's. Turns TLS on"},
    {"cert", "FILE", "client certificate (PEM). Turns TLS on"},
    {"key", "FILE", "private key of the client certificate"},
    {"insecure-transport", "", "=false turns TLS on without any file"},
    {"insecure-skip-tls-verify", "", "use TLS, and accept any server certificate"},
    {"user", "NAME[:PASSWORD]", "user to log in as, if authentication is on"},
    {"password", "PASSWORD", "password, if --user has none"},
};

// Commands that use one of these have it among their own flags, with a help text.
constexpr Flag kOtherGlobalFlags[] = {
    {"endpoints", "LIST", ""},
    {"auth-jwt-token", "TOKEN", ""},
    {"dial-timeout", "TIME", ""},
    {"command-timeout", "TIME", ""},
    {"write-out", "FORM", "", 'w'},
    {"discovery-srv", "DOMAIN", "", 'd'},
    {"discovery-srv-name", "NAME", ""},
    {"insecure-discovery", "", ""},
    {"keepalive-time", "TIME", ""},
    {"keepalive-timeout", "TIME", ""},
    {"max-request-bytes", "BYTES", ""},
    {"max-recv-bytes", "BYTES", ""},
    {"timeout", "TIME", ""},
    {"debug", "", ""},
    {"hex", "", ""},
};

std::vector<Flag> global_flags() {
  std::vector<Flag> all(std::begin(kConnectionFlags), std::end(kConnectionFlags));
  all.insert(all.end(), std::begin(kOtherGlobalFlags), std::end(kOtherGlobalFlags));
  return all;
}

// The command is not known yet, so any flag but a known switch is taken to have a value, as in etcdctl.
bool takes_next_argument(std::string_view flag) {
  if (!flag.starts_with("--")) return flag.size() == 2 && flag != "-h";
  flag.remove_prefix(2);
  if (flag.find('=') != std::string_view::npos) return false;
  if (flag == "help" || flag == "json" || flag == "skip-hash-check" || flag == "mark-compacted") return false;
  const std::vector<Flag> global = global_flags();
  return std::none_of(global.begin(), global.end(), [&](const Flag& known) { return known.name == flag && known.value.empty(); });
}

std::string variable_name(std::string_view flag) {
  std::string name = "ETCDCTL_";
  for (const char letter : flag) name += letter == '-' ? '_' : static_cast<char>(std::toupper(letter));
  return name;
}

// An empty variable counts as unset.
std::string variable_value(std::string_view flag) {
  const char* const value = std::getenv(variable_name(flag).c_str());
  return value == nullptr ? "" : value;
}

tl::unexpected<base::Error> bad_client_flag(const Flags& flags, std::string_view name, std::string_view expected) {
  const std::string source = flags.is_given(name) ? "--" + std::string(name) : variable_name(name);
  return base::fail(base::Code::invalid, source + " takes " + std::string(expected) + ", not `" + flag_or_variable(flags, name) + "`");
}

// Returns whether the settings ask for TLS.
base::Result<bool> read_client_tls(const Flags& flags, io::real::tls::Settings& tls) {
  for (const auto& [name, file] :
       {std::pair{"cacert", &tls.trusted_ca_file}, {"cert", &tls.own.certificate_file}, {"key", &tls.own.key_file}}) {
    *file = flag_or_variable(flags, name);
    // An unset shell variable must not turn TLS off.
    if (file->empty() && flags.is_given(name)) return bad_client_flag(flags, name, "a file");
  }
  if (tls.own.certificate_file.empty() != tls.own.key_file.empty()) return base::fail(base::Code::invalid, "--cert and --key go together");
  const std::optional<bool> is_plain = lockstepd::parse_boolean(flag_or_variable(flags, "insecure-transport", "true"));
  if (!is_plain) return bad_client_flag(flags, "insecure-transport", "true or false");
  const std::optional<bool> skips_check = lockstepd::parse_boolean(flag_or_variable(flags, "insecure-skip-tls-verify", "false"));
  if (!skips_check) return bad_client_flag(flags, "insecure-skip-tls-verify", "true or false");
  tls.verifies_dialled = !*skips_check;
  return has_tls_files(tls) || !*is_plain || *skips_check;
}

base::Status read_client_endpoints(std::string_view list, bool wants_tls, ClientOptions& out) {
  while (!list.empty()) {
    const std::size_t end = std::min(list.find(','), list.size());
    const std::string one(base::trimmed(list.substr(0, end)));
    list.remove_prefix(std::min(end + 1, list.size()));
    if (one.empty()) continue;
    const std::optional<io::Address> address = parse_address(one, wants_tls);
    if (!address) return base::fail(base::Code::invalid, "an endpoint is HOST:PORT, not `" + one + "`");
    if (wants_tls && address->security == io::Security::none) {
      out.warnings.push_back(one + " is reached without TLS despite the TLS settings; write https:// to use them");
    }
    out.endpoints.push_back(*address);
  }
  return {};
}

}  // namespace

std::vector<std::string> command_first(std::vector<std::string> arguments) {
  std::size_t at = 0;
  while (at < arguments.size() && arguments[at].starts_with('-')) at += takes_next_argument(arguments[at]) ? 2U : 1U;
  if (at >= arguments.size()) return arguments;
  const auto word = arguments.begin() + static_cast<std::ptrdiff_t>(at);
  std::rotate(arguments.begin(), word, word + 1);
  return arguments;
}

base::Result<Flags> parse_with_global_flags(const std::vector<std::string>& arguments, std::span<const Flag> own) {
  std::vector<Flag> known = global_flags();
  known.insert(known.begin(), own.begin(), own.end());
  return Flags::parse(arguments, known);
}

std::string client_flags_help() {
  return help_of(kConnectionFlags) +
         "\nVariables such as ETCDCTL_ENDPOINTS and ETCDCTL_CACERT set the flags of etcdctl that are not given.\n";
}

std::string flag_or_variable(const Flags& flags, std::string_view name, std::string_view otherwise) {
  const std::string variable = variable_value(name);
  return flags.text(name, variable.empty() ? otherwise : variable);
}

base::Result<ClientOptions> client_options(const Flags& flags, std::string_view endpoints) {
  ClientOptions out;
  // etcdctl stops here. Commands that earlier versions accepted, which read no variables, must keep working.
  for (const Flag& flag : global_flags()) {
    const std::string variable = variable_value(flag.name);
    if (variable.empty() || variable == flag_or_variable(flags, flag.name)) continue;
    out.warnings.push_back("--" + std::string(flag.name) + " overrides " + variable_name(flag.name));
  }
  const base::Result<bool> wants_tls = read_client_tls(flags, out.tls);
  if (!wants_tls) return base::fail(wants_tls.error());
  if (base::Status read = read_client_endpoints(endpoints, *wants_tls, out); !read) return base::fail(read.error());
  out.token = flag_or_variable(flags, "auth-jwt-token");
  // A password in the environment does not belong to `--user NAME:PASSWORD`, and means nothing without a user.
  const std::string name = flag_or_variable(flags, "user");
  const bool needs_password = !name.empty() && flags.text("user").find(':') == std::string::npos;
  const std::optional<User> user = parse_user(name, needs_password ? flag_or_variable(flags, "password") : flags.text("password"));
  if (!user) return base::fail(base::Code::invalid, std::string(kUserIsNotWhole));
  if (out.token.empty()) out.user = *user;
  for (const auto& [flag, timeout] : {std::pair{"dial-timeout", &out.dial_timeout}, {"command-timeout", &out.command_timeout}}) {
    const std::optional<base::Duration> time = lockstepd::parse_duration(flag_or_variable(flags, flag, "0"));
    if (!time || *time < base::Duration(0)) return bad_client_flag(flags, flag, "a time such as 2s");
    constexpr base::Duration kTimeoutMax = std::chrono::hours(24 * 365);  // a deadline must not overflow
    if (*time > base::Duration(0)) *timeout = std::min(*time, kTimeoutMax);
  }
  return out;
}

}  // namespace lockstep
