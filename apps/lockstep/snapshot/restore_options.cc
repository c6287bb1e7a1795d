#include "apps/lockstep/snapshot/restore_options.h"

#include <optional>
#include <vector>

#include "apps/lib/hosting/settings/values.h"
#include "apps/lockstep/client/client_flags.h"
#include "apps/lockstep/snapshot/commands.h"
#include "apps/lockstepd/options.h"
#include "core/base/utf8.h"

namespace lockstep {

std::vector<runs::Flag> restore_flags() {
  return with_global_flags({
      {"data-dir", "DIR", "data directory to create (default: NAME.etcd, or NAME.SERVICE for a service, such as default.jobs.Queue)"},
      {"wal-dir", "DIR", "separate directory for the WAL; the data directory gets a symbolic link to it"},
      {"name", "NAME", "name of the new member", "default"},
      {"initial-cluster", "NAME=URL,...", "names and peer URLs of all members of the new cluster", hosting::kDefaultInitialCluster},
      {"initial-cluster-token", "TEXT",
       "token of the new cluster; must be the same for all members. For a service, its full name is the default", "etcd-cluster"},
      {"initial-advertise-peer-urls", "URL,...", "peer URLs of the new member, as listed in --initial-cluster", "http://localhost:2380"},
      {"skip-hash-check", "", "do not verify the checksum; needed for a file that was copied from an etcd data directory"},
      {"bump-revision", "N", "add N to the revision, so that clients never see it go backwards; etcd only; requires --mark-compacted", "0"},
      {"mark-compacted", "", "mark older revisions as compacted, so that watchers resynchronize; etcd only; requires --bump-revision"},
      {"hold", "", "fail unless the file is a service's backup, whose work every restore holds"},
      {kAllowCorruptFlag, "", "restore a service's backup even if it was saved with this flag during the CORRUPT alarm"},
      {"initial-memory-map-size", "BYTES", ""},
  });
}

// The server's own parser reads the names and URLs, so they mean the same as in lockstepd. As in etcdutl, the default of --initial-cluster
// does not follow --name. Otherwise an operator who forgot that flag would create a separate cluster for each member.
base::Result<RestoreOptions> restore_options(const runs::Flags& flags, const std::string& service) {
  RestoreOptions out;
  if (flags.words().size() != 1) return runs::usage_error("snapshot restore requires exactly one argument");
  out.file = flags.words()[0];
  const std::optional<std::uint64_t> bump = hosting::parse_count(flags.text("bump-revision"));
  if (!bump) return runs::usage_error("--bump-revision takes a number, not `" + flags.text("bump-revision") + "`");
  out.revision_bump = *bump;
  if ((out.revision_bump > 0) != flags.has("mark-compacted")) return runs::usage_error("--mark-compacted required if --revision-bump > 0");
  out.skips_checksum = flags.has("skip-hash-check");
  out.log_directory = flags.text("wal-dir");

  // Members store and list these as protobuf strings.
  for (const std::string name : {"name", "initial-cluster", "initial-advertise-peer-urls"}) {
    if (!base::is_utf8(flags.text(name))) return runs::usage_error("--" + name + " is not valid UTF-8");
  }
  const std::string cluster(hosting::kDefaultInitialCluster);
  const std::vector<std::string> arguments = {
      "--name=" + flags.text("name"),
      "--data-dir=" + flags.text("data-dir"),
      "--initial-cluster=" + flags.text("initial-cluster"),
      "--initial-cluster-token=" + flags.text("initial-cluster-token"),
      "--initial-advertise-peer-urls=" + flags.text("initial-advertise-peer-urls"),
  };
  const hosting::Parsed<hosting::Settings> settings = hosting::parse_arguments(lockstepd::program(), arguments);
  if (!settings) return runs::usage_error(settings.error().text);
  hosting::Parsed<lockstepd::Options> options = lockstepd::make_options(*settings, "");
  if (!options) return base::fail(base::Code::not_found, options.error().text);
  out.data_directory = options->data_directory;
  out.config = std::move(options->config);
  if (!service.empty() && flags.text("data-dir").empty()) out.data_directory = out.config.name + "." + service;
  if (!service.empty() && !flags.is_given("initial-cluster-token")) out.config.initial_cluster_token = service;
  if (flags.text("initial-cluster") == cluster) out.config.initial_cluster.front().name = "default";
  if (base::Status fits = node::validate_bootstrap(out.config); !fits) return base::fail(base::Code::not_found, fits.error().detail);
  return out;
}

}  // namespace lockstep
