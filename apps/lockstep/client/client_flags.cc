#include "apps/lockstep/client/client_flags.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <iterator>
#include <utility>

#include "apps/lib/client/token.h"
#include "apps/lib/hosting/settings/values.h"
#include "apps/lib/runs/shell_word.h"
#include "apps/lockstep/bench/options.h"
#include "core/base/text.h"

namespace lockstep {

namespace {

using runs::Flag;
using runs::Flags;

constexpr Flag kConnectionFlags[] = {
    kCaFlag,
    kCertFlag,
    kKeyFlag,
    {"insecure-transport", "", "set --insecure-transport=false to enable TLS without naming a certificate file", "true"},
    {"insecure-skip-tls-verify", "", "enable TLS, and accept any server certificate"},
    kUserFlag,
    kPasswordFlag,
};

// A command that uses one of these lists it among its own flags, with a help text.
constexpr Flag kOtherGlobalFlags[] = {
    {"endpoints", "LIST", ""},
    {"auth-jwt-token", "TOKEN", ""},
    {"dial-timeout", "TIME", ""},
    {"command-timeout", "TIME", ""},
    {"write-out", "FORMAT", "", "", 'w'},
    {"discovery-srv", "DOMAIN", "", "", 'd'},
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

std::unexpected<base::Error> bad_client_flag(const Flags& flags, std::string_view name, std::string_view expected) {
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
  if (tls.own.certificate_file.empty() != tls.own.key_file.empty())
    return base::fail(base::Code::invalid, "--cert and --key must be given together");
  const std::optional<bool> is_plain = hosting::parse_boolean(flag_or_variable(flags, "insecure-transport"));
  if (!is_plain) return bad_client_flag(flags, "insecure-transport", "true or false");
  const std::string skip = flag_or_variable(flags, "insecure-skip-tls-verify");
  const std::optional<bool> skips_check = hosting::parse_boolean(skip.empty() ? "false" : skip);
  if (!skips_check) return bad_client_flag(flags, "insecure-skip-tls-verify", "true or false");
  tls.verifies_dialled = !*skips_check;
  return has_tls_files(tls) || !*is_plain || *skips_check;
}

base::Status read_client_endpoints(std::string_view list, bool wants_tls, ClientOptions& out) {
  std::error_code error;
  const bool is_one_path = list.contains(',') && std::filesystem::exists(list, error);
  for (const std::string_view item : is_one_path ? std::vector{list} : base::split(list, ',')) {
    const std::string one(base::trimmed(item));
    if (one.empty()) continue;
    const std::optional<io::Address> address = parse_address(one, wants_tls);
    if (!address) return base::fail(base::Code::invalid, "an endpoint must be HOST:PORT, not `" + one + "`");
    if (wants_tls && address->security == io::Security::none && !io::is_unix_socket(*address)) {
      out.warnings.push_back(one + " is reached without TLS despite the TLS settings; write https:// to use them");
    }
    out.endpoints.push_back(*address);
  }
  return {};
}

}  // namespace

std::vector<Flag> with_global_flags(std::vector<Flag> own) {
  for (const Flag& flag : global_flags()) {
    const bool is_own = std::ranges::any_of(own, [&](const Flag& other) { return other.name == flag.name; });
    if (!is_own) own.push_back({flag.name, flag.value, "", "", flag.letter});
  }
  return own;
}

std::vector<Flag> with_client_flags(std::vector<Flag> own) {
  own.insert(own.end(), std::begin(kConnectionFlags), std::end(kConnectionFlags));
  return with_global_flags(std::move(own));
}

std::string flag_or_variable(const Flags& flags, std::string_view name) {
  const std::string variable = variable_value(name);
  return flags.is_given(name) || variable.empty() ? flags.text(name) : variable;
}

std::string named_endpoints(const runs::Flags& flags) {
  std::string endpoints;
  for (const std::string& list : flags.words()) endpoints += list + ",";
  endpoints += endpoints.empty() ? flag_or_variable(flags, "endpoints") : flags.text("endpoints");
  return endpoints;
}

// Variables are not repeated: both tools read them, and etcdctl rejects a flag whose variable is set.
std::string repeated_flags(const Flags& flags, bool is_for_lockstep) {
  std::string out;
  for (const std::string_view name : {"cacert", "cert", "key"}) {
    if (flags.has(name)) out.append(" --").append(name).append("=").append(runs::shell_word(flags.text(name)));
  }
  if (flags.has("insecure-skip-tls-verify")) out += " --insecure-skip-tls-verify";
  if (flags.is_given("insecure-transport") && !flags.has("insecure-transport")) out += " --insecure-transport=false";
  if (is_for_lockstep && flags.has("auth-jwt-token")) return out + " --auth-jwt-token=\"$TOKEN\"";
  const std::string user = flags.text("user");
  const std::size_t name_end = flags.has("password") ? std::string::npos : user.find(':');
  if (!user.empty()) out += " --user=" + runs::shell_word(user.substr(0, name_end));
  if (is_for_lockstep && (flags.has("password") || name_end != std::string::npos)) out += " --password=\"$PASSWORD\"";
  return out;
}

base::Result<ClientOptions> client_options(const Flags& flags, std::string_view endpoints) {
  ClientOptions out;
  // etcdctl rejects a flag that conflicts with its variable. This tool prefers the flag, and warns.
  for (const Flag& flag : global_flags()) {
    const std::string variable = variable_value(flag.name);
    if (variable.empty() || variable == flag_or_variable(flags, flag.name)) continue;
    out.warnings.push_back("--" + std::string(flag.name) + " overrides " + variable_name(flag.name));
  }
  const base::Result<bool> wants_tls = read_client_tls(flags, out.tls);
  if (!wants_tls) return base::fail(wants_tls.error());
  if (base::Status read = read_client_endpoints(endpoints, *wants_tls, out); !read) return base::fail(read.error());
  const base::Result<std::string> token = client::read_token(flag_or_variable(flags, "auth-jwt-token"));
  if (!token) return base::fail(token.error());
  out.token = *token;
  // A password in the environment is ignored with `--user NAME:PASSWORD`, and without a user.
  const std::string name = flag_or_variable(flags, "user");
  const bool needs_password = !name.empty() && flags.text("user").find(':') == std::string::npos;
  const std::optional<User> user = parse_user(name, needs_password ? flag_or_variable(flags, "password") : flags.text("password"));
  if (!user) return base::fail(base::Code::invalid, std::string(kIncompleteUser));
  if (out.token.empty()) out.user = *user;
  for (const auto& [flag, timeout] : {std::pair{"dial-timeout", &out.dial_timeout}, {"command-timeout", &out.command_timeout}}) {
    const std::string text = flag_or_variable(flags, flag);
    if (text.empty() && !flags.is_given(flag)) continue;
    const std::optional<base::Duration> time = hosting::parse_duration(text);
    if (!time || *time < base::Duration(0)) return bad_client_flag(flags, flag, "a time such as 2s");
    constexpr base::Duration kTimeoutMax = std::chrono::hours(24 * 365);  // a deadline must not overflow
    if (*time > base::Duration(0)) *timeout = std::min(*time, kTimeoutMax);
  }
  return out;
}

}  // namespace lockstep
