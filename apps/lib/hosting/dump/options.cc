#include "apps/lib/hosting/dump/options.h"

#include <algorithm>
#include <cctype>
#include <chrono>
#include <cstdlib>
#include <iterator>
#include <utility>

#include "apps/lib/client/token.h"
#include "apps/lib/hosting/directory/paths.h"
#include "apps/lib/hosting/settings/values.h"
#include "core/base/text.h"
#include "core/service/inspect/key_prefix.h"

namespace hosting::dump::inline lockstep_internal {

namespace {

// The items of a flag that takes a comma-separated list, and may be repeated.
std::vector<std::string> items_of(const runs::Flags& flags, std::string_view name) {
  std::vector<std::string> items;
  for (const runs::Flags::Value& value : flags.values()) {
    if (value.name != name) continue;
    if (value.text.empty()) items.emplace_back();  // an invalid item, whereas no item would select the default
    for (const std::string_view item : base::split(value.text, ',')) items.emplace_back(base::trimmed(item));
  }
  return items;
}

// As in `lockstep snapshot save`, a variable such as ETCDCTL_CACERT supplies a flag that is not given.
std::string given_or_inherited(const runs::Flags& flags, std::string_view name) {
  std::string variable = "ETCDCTL_";
  for (const char letter : name) variable += letter == '-' ? '_' : static_cast<char>(std::toupper(letter));
  const char* const value = std::getenv(variable.c_str());  // NOLINT(concurrency-mt-unsafe)
  return flags.is_given(name) || value == nullptr ? flags.text(name) : value;
}

std::unexpected<base::Error> unknown_table(const std::string& name, const std::vector<service::TableInfo>& catalog) {
  std::string names;
  for (const service::TableInfo& table : catalog) names.append(names.empty() ? "" : ", ").append(table.name);
  return runs::usage_error("this build has no table \"" + name + "\"; it has " + names);
}

base::Result<Selection> read_selection(const runs::Flags& flags, const std::vector<service::TableInfo>& catalog) {
  Selection selection;
  for (const std::string& name : items_of(flags, "table")) {
    const service::TableInfo* const table = service::find_table(catalog, name);
    if (table == nullptr) return unknown_table(name, catalog);
    base::Result<lockstep::detail::KeyRange> range = service::parse_key_prefix(*table, flags.text("prefix"));
    if (!range) return base::fail(range.error());
    selection.ranges[name] = std::move(*range);
  }
  if (selection.ranges.empty() && flags.is_given("prefix")) return runs::usage_error("--prefix requires --table");
  return selection;
}

// The output replaces two files, and neither may be the source or a part of it.
bool would_overwrite(const std::string& source, const std::string& output) {
  return is_within(resolved_path(output), resolved_path(source)) || resolved_path(output + ".part") == resolved_path(source);
}

}  // namespace

bool Selection::has_table(std::string_view table) const {
  return ranges.empty() ? !service::is_internal_table(table) : ranges.contains(table);
}

bool Selection::has_row(std::string_view table, std::string_view key) const {
  return has_table(table) && (ranges.empty() || service::is_within(ranges.find(table)->second, key));
}

base::Result<base::Duration> read_timeout(const runs::Flags& flags, std::string_view name) {
  constexpr base::Duration kTimeoutMax = std::chrono::hours(24 * 365);  // a deadline must not overflow
  const std::optional<base::Duration> time = parse_duration(flags.text(name));
  if (!time || *time <= base::Duration(0)) return runs::bad_value({std::string(name), flags.text(name)}, "a time such as 2s");
  return std::min(*time, kTimeoutMax);
}

base::Status read_cluster(const runs::Flags& flags, Options& options) {
  lockstep::Client::Options client{.endpoints = items_of(flags, "endpoints")};
  for (const auto& [name, file] : {std::pair{"cacert", &client.ca_file}, {"cert", &client.cert_file}, {"key", &client.key_file}}) {
    *file = given_or_inherited(flags, name);
    // An unset shell variable must not turn TLS off.
    if (file->empty() && flags.is_given(name)) return runs::bad_value({name, ""}, "a file");
  }
  const base::Result<std::string> token = client::read_token(given_or_inherited(flags, "auth-jwt-token"));
  if (!token) return base::fail(token.error());
  options.download.token = *token;
  const base::Result<base::Duration> dial_timeout = read_timeout(flags, "dial-timeout");
  if (!dial_timeout) return base::fail(dial_timeout.error());
  options.download.dial_timeout = *dial_timeout;
  if (flags.is_given("command-timeout")) {
    const base::Result<base::Duration> command_timeout = read_timeout(flags, "command-timeout");
    if (!command_timeout) return base::fail(command_timeout.error());
    options.download.command_timeout = *command_timeout;
  }
  base::Result<client::Setup> cluster =
      client::set_up(client, flags.has("insecure-skip-tls-verify") ? client::Verification::skipped : client::Verification::required);
  if (!cluster) return base::fail(cluster.error());
  options.cluster = std::move(*cluster);
  return {};
}

std::vector<runs::Flag> connection_flags() {
  return {
      {"cacert", "FILE", "CA bundle (PEM) for server certificates; enables TLS (default: the system's CAs)"},
      {"cert", "FILE", "client certificate (PEM); enables TLS and requires --key"},
      {"key", "FILE", "private key (PEM) of the client certificate"},
      {"insecure-skip-tls-verify", "", "enable TLS, and accept any server certificate"},
      {"auth-jwt-token", "TOKEN", "bearer token for the service's authenticator"},
      {"dial-timeout", "TIME", "timeout for connecting to one member", "5s"},
  };
}

std::vector<runs::Flag> dump_flags() {
  std::vector<runs::Flag> flags = {
      {"table", "NAME,...", "only these tables (default: all, except the internal ones, whose names begin with $)"},
      {"prefix", "PREFIX", R"(only the string keys that begin with this text, or the tuples that begin with these elements: ["ann",7])"},
      {"sqlite", "FILE", "write an SQLite database instead of JSON"},
      {"endpoints", "HOST:PORT,...",
       "dump a running cluster, from the first of these members that responds; also https://HOST:PORT, or a member's data directory"},
  };
  std::ranges::copy(connection_flags(), std::back_inserter(flags));
  flags.push_back({"command-timeout", "TIME", "timeout for the download from one member, such as 5m (default: none)"});
  flags.push_back({"allow-corrupt", "", "download from a member even if the CORRUPT alarm concerns it"});
  flags.push_back({"allow-stale", "", "dump a member without a quorum, or a store that is behind its WAL; writes may be missing"});
  return flags;
}

base::Result<Options> read_options(const runs::Flags& flags, const std::vector<service::TableInfo>& catalog) {
  Options options;
  const bool has_endpoints = flags.is_given("endpoints");
  if (flags.words().size() != (has_endpoints ? 0 : 1) || (!has_endpoints && flags.words().front().empty())) {
    return runs::usage_error("name one source: a backup, the data directory of a stopped member, or --endpoints");
  }
  base::Result<Selection> selection = read_selection(flags, catalog);
  if (!selection) return base::fail(selection.error());
  options.selection = std::move(*selection);
  options.sqlite_path = flags.text("sqlite");
  if (flags.is_given("sqlite") && options.sqlite_path.empty()) return runs::bad_value({"sqlite", ""}, "a file");
  options.download.allows_stale = flags.has("allow-stale");
  if (has_endpoints) {
    options.download.allows_corrupt = flags.has("allow-corrupt");
    if (const base::Status read = read_cluster(flags, options); !read) return base::fail(read.error());
    return options;
  }
  options.path = flags.words().front();
  if (!options.sqlite_path.empty() && would_overwrite(options.path, options.sqlite_path)) {
    return runs::usage_error("--sqlite would change " + options.path + "; name a file elsewhere");
  }
  return options;
}

std::string admin_refusal_text(const rpc::Status& status, std::string_view action) {
  const std::string cause = status.code == rpc::StatusCode::unauthenticated ? status.message + "; " : "";
  return cause + "only an administrator may " + std::string(action) +
         "; pass the member's data directory in --endpoints, or credentials whose name is in its --admin-names: a certificate with --cert "
         "and --key, or a valid token with --auth-jwt-token, without \"Bearer\"";
}

}  // namespace hosting::dump
