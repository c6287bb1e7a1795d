// lockstep snapshot save: downloads a backup from one member.
#include <cstdio>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/lockstep/client/client_flags.h"
#include "apps/lockstep/snapshot/commands.h"
#include "apps/lockstep/snapshot/corruption_warning.h"
#include "apps/lockstep/snapshot/fetch.h"
#include "core/base/format.h"

namespace lockstep {

namespace {

struct SaveOptions {
  std::string file;
  ClientOptions client;  // has one endpoint
  AllowedBackups allowed;
};

// [a b], as Go prints a list.
std::string as_list(std::string text) {
  for (char& letter : text) {
    if (letter == ',') letter = ' ';
  }
  return "[" + text + "]";
}

base::Result<SaveOptions> save_options(const runs::Flags& flags) {
  SaveOptions out;
  if (flags.words().size() != 1 || flags.words()[0].empty()) return runs::usage_error("snapshot save expects one argument <filename>");
  out.file = flags.words()[0];
  out.allowed = {.stale = flags.has("allow-stale"), .corrupt = flags.has(kAllowCorruptFlag)};
  // Ignoring it would save whatever runs at the default endpoint.
  if (!flag_or_variable(flags, "discovery-srv").empty() && !flags.is_given("endpoints")) {
    return runs::usage_error("--discovery-srv is not supported; name one member with --endpoints");
  }
  const std::string endpoint = flag_or_variable(flags, "endpoints");
  if (endpoint.find(',') != std::string::npos) {
    return base::fail(base::Code::unavailable, "snapshot must be requested to one selected node, not multiple " + as_list(endpoint));
  }
  base::Result<ClientOptions> client = client_options(flags, endpoint);
  if (!client) return base::fail(client.error());
  if (client->endpoints.empty()) return runs::usage_error("--endpoints takes HOST:PORT, not `" + endpoint + "`");
  out.client = std::move(*client);
  return out;
}

// The version of the server's storage format, or an empty string if the server reports none.
base::Result<std::string> save(const SaveOptions& options) {
  const ClientOptions& client = options.client;
  for (const std::string& warning : client.warnings) base::println(stderr, "Warning: {}", warning);
  BenchWorld world;
  if (const base::Status secured = world.secure(client.tls); !secured) return base::fail(secured.error());
  world.login().use(client.user);
  if (!client.token.empty()) world.login().take_token(client.token);
  base::Result<PartFile> file = PartFile::create(options.file);
  if (!file) return base::fail(file.error());
  SnapshotFetch fetch(world, client, *file, options.allowed);
  if (const base::Status fetched = fetch.perform(); !fetched) return base::fail(fetched.error());
  if (const base::Status finished = file->finish(); !finished) return base::fail(finished.error());
  return fetch.version();
}

int save_snapshot(const runs::Flags& flags) {
  const base::Result<SaveOptions> options = save_options(flags);
  if (!options)
    return snapshot_error(options.error().code == base::Code::invalid ? kSnapshotBadArguments : kSnapshotInterrupted,
                          options.error().detail);
  const base::Result<std::string> version = save(*options);
  if (!version) return snapshot_error(kSnapshotInterrupted, version.error().detail);
  warn_of_corruption(options->file);
  base::println("Snapshot saved at {}", options->file);
  if (!version->empty()) base::println("Server version {}", *version);
  return kSnapshotGood;
}

}  // namespace

runs::Command snapshot_save_command() {
  return {
      .name = "snapshot save",
      .arguments = "FILE",
      .summary = "save a backup from one member",
      .description =
          "Downloads a backup from lockstepd, etcd or your own service, with every write that the cluster has acknowledged before. "
          "etcd's tools can read the backups of lockstepd too. "
          "The data goes to FILE.part, which replaces FILE only when it is complete and durable." +
          std::string(kVariablesHelp),
      .flags = with_client_flags({
          {"endpoints", "HOST:PORT", "the one member to back up; also https://HOST:PORT, unix:///PATH or unixs:///PATH", "127.0.0.1:2379"},
          {"dial-timeout", "TIME", "timeout for connecting and logging in, such as 2s"},
          {"command-timeout", "TIME", "timeout for the transfer, such as 5m (default: none)"},
          {"auth-jwt-token", "TOKEN", "JWT to authenticate with, instead of --user"},
          {"allow-stale", "", "save the member's own state without a quorum, although it may lack acknowledged writes"},
          {kAllowCorruptFlag, "", "save the backup even if the CORRUPT alarm concerns the member; the file is marked"},
          {"discovery-srv", "DOMAIN", "not supported; name the member with --endpoints", "", 'd'},
      }),
      .example = "snapshot save backup.db --endpoints 127.0.0.1:2379",
      .exit_codes = "0 the backup was saved; 5 it failed or was interrupted; 128 invalid command line.",
      .run = save_snapshot,
      .print_error = snapshot_usage_error};
}

}  // namespace lockstep
