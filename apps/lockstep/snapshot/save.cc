// lockstep snapshot save: what one member has, in a file.
#include <cstdio>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/lockstep/client/client_flags.h"
#include "apps/lockstep/snapshot/commands.h"
#include "apps/lockstep/snapshot/fetch.h"

namespace lockstep {

namespace {

constexpr Flag kSaveFlags[] = {
    {"endpoints", "HOST:PORT",
     "the member; 127.0.0.1:2379. With https:// before it, it is asked over TLS. Also unix:///PATH, or unixs:///PATH"},
    {"dial-timeout", "TIME", "limit for connecting and logging in"},
    {"command-timeout", "TIME", "limit for the transfer; default: none"},
    {"auth-jwt-token", "TOKEN", "token to use instead of --user"},
};

std::string save_usage() {
  return "lockstep snapshot save FILE [FLAGS]\n\n"
         "Writes FILE.part, and renames it once it is whole and durable. What was at FILE before stays until then.\n\n" +
         help_of(kSaveFlags) + client_flags_help();
}

struct SaveOptions {
  std::string file;
  ClientOptions client;  // has one endpoint
};

tl::unexpected<base::Error> bad_save(std::string text) { return base::fail(base::Code::invalid, std::move(text)); }

// [a b], as Go prints a list.
std::string as_list(std::string text) {
  for (char& letter : text) {
    if (letter == ',') letter = ' ';
  }
  return "[" + text + "]";
}

base::Result<SaveOptions> save_options(const Flags& flags) {
  SaveOptions out;
  if (flags.words().size() != 1 || flags.words()[0].empty()) return bad_save("snapshot save expects one argument <filename>");
  out.file = flags.words()[0];
  // Ignoring it would save whatever runs at the default endpoint.
  if (!flag_or_variable(flags, "discovery-srv").empty() && !flags.is_given("endpoints")) {
    return bad_save("--discovery-srv is not supported; name one member with --endpoints");
  }
  const std::string endpoint = flag_or_variable(flags, "endpoints", "127.0.0.1:2379");
  if (endpoint.find(',') != std::string::npos) {
    return base::fail(base::Code::unavailable, "snapshot must be requested to one selected node, not multiple " + as_list(endpoint));
  }
  base::Result<ClientOptions> client = client_options(flags, endpoint);
  if (!client) return base::fail(client.error());
  if (client->endpoints.empty()) return bad_save("--endpoints takes HOST:PORT, not `" + endpoint + "`");
  out.client = std::move(*client);
  return out;
}

// The version of the server's storage format, if it says one.
base::Result<std::string> save(const SaveOptions& options) {
  const ClientOptions& client = options.client;
  for (const std::string& warning : client.warnings) std::fprintf(stderr, "Warning: %s\n", warning.c_str());
  BenchWorld world;
  if (const base::Status secured = world.secure(client.tls); !secured) return base::fail(secured.error());
  world.login().use(client.user);
  if (!client.token.empty()) world.login().take_token(client.token);
  base::Result<PartFile> file = PartFile::create(options.file);
  if (!file) return base::fail(file.error());
  SnapshotFetch fetch(world, client, *file);
  if (const base::Status fetched = fetch.perform(); !fetched) return base::fail(fetched.error());
  if (const base::Status finished = file->finish(); !finished) return base::fail(finished.error());
  return fetch.version();
}

}  // namespace

int run_snapshot_save(const std::vector<std::string>& arguments) {
  const base::Result<Flags> flags = parse_with_global_flags(arguments, kSaveFlags);
  if (!flags) return snapshot_error(kSnapshotBadArguments, flags.error().detail);
  if (flags->has("help")) {
    std::printf("%s", save_usage().c_str());
    return kSnapshotGood;
  }
  const base::Result<SaveOptions> options = save_options(*flags);
  if (!options)
    return snapshot_error(options.error().code == base::Code::invalid ? kSnapshotBadArguments : kSnapshotInterrupted,
                          options.error().detail);
  const base::Result<std::string> version = save(*options);
  if (!version) return snapshot_error(kSnapshotInterrupted, version.error().detail);
  std::printf("Snapshot saved at %s\n", options->file.c_str());
  if (!version->empty()) std::printf("Server version %s\n", version->c_str());
  return kSnapshotGood;
}

}  // namespace lockstep
