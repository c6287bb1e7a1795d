#include "apps/lockstep/snapshot/restore_options.h"

#include <optional>
#include <vector>

#include "apps/lockstep/client/client_flags.h"
#include "apps/lockstepd/options.h"
#include "apps/lockstepd/values.h"
#include "core/base/utf8.h"

namespace lockstep {

namespace {

constexpr Flag kRestoreFlags[] = {
    {"data-dir", "DIRECTORY", "of the new member; NAME.etcd"},
    {"wal-dir", "DIRECTORY", "for its log, on another disk; the data directory gets a symbolic link to it"},
    {"name", "NAME", "of the new member; default"},
    {"initial-cluster", "NAME=URL,...", "all members of the new cluster; default=http://localhost:2380"},
    {"initial-cluster-token", "TEXT", "the same for all of them; etcd-cluster"},
    {"initial-advertise-peer-urls", "URL,...", "of the new member, as the initial cluster has them; http://localhost:2380"},
    {"skip-hash-check", "", "for a file that was copied from a data directory"},
    {"bump-revision", "N", "go on N revisions later, so that clients which saw later ones than the backup has notice"},
    {"mark-compacted", "", "with --bump-revision: tell watchers of older revisions that these are gone"},
    {"initial-memory-map-size", "BYTES", "no effect here"},
};

tl::unexpected<base::Error> bad_restore(std::string text) { return base::fail(base::Code::invalid, std::move(text)); }

}  // namespace

std::string restore_flags_help() { return help_of(kRestoreFlags); }

base::Result<Flags> parse_restore_flags(const std::vector<std::string>& arguments) {
  return parse_with_global_flags(arguments, kRestoreFlags);
}

// Names and URLs mean what they mean to a server, so its own command line reads them. Its default for the initial cluster follows the name;
// here it does not, as in etcd: who forgets to say which members there are would get as many clusters.
base::Result<RestoreOptions> restore_options(const Flags& flags) {
  RestoreOptions out;
  if (flags.words().size() != 1) return bad_restore("snapshot restore requires exactly one argument");
  out.file = flags.words()[0];
  const std::optional<std::uint64_t> bump = lockstepd::parse_count(flags.text("bump-revision", "0"));
  if (!bump) return bad_restore("--bump-revision takes a number, not `" + flags.text("bump-revision") + "`");
  out.revision_bump = *bump;
  if ((out.revision_bump > 0) != flags.has("mark-compacted")) return bad_restore("--mark-compacted required if --revision-bump > 0");
  out.skips_checksum = flags.has("skip-hash-check");
  out.log_directory = flags.text("wal-dir");

  // Members store and list these as protobuf strings.
  for (const std::string name : {"name", "initial-cluster", "initial-advertise-peer-urls"}) {
    if (!base::is_utf8(flags.text(name))) return bad_restore("--" + name + " is not valid UTF-8");
  }
  const std::string cluster(lockstepd::kDefaultInitialCluster);
  const std::vector<std::string> arguments = {
      "--name=" + flags.text("name", "default"),
      "--data-dir=" + flags.text("data-dir"),
      "--initial-cluster=" + flags.text("initial-cluster", cluster),
      "--initial-cluster-token=" + flags.text("initial-cluster-token", "etcd-cluster"),
      "--initial-advertise-peer-urls=" + flags.text("initial-advertise-peer-urls", "http://localhost:2380"),
  };
  const lockstepd::Parsed<lockstepd::Settings> settings = lockstepd::parse_arguments(arguments);
  if (!settings) return bad_restore(settings.error().text);
  lockstepd::Parsed<lockstepd::Options> options = lockstepd::make_options(*settings, "");
  if (!options) return base::fail(base::Code::not_found, options.error().text);
  out.data_directory = options->data_directory;
  out.config = std::move(options->config);
  if (flags.text("initial-cluster", cluster) == cluster) out.config.initial_cluster.front().name = "default";
  if (base::Status fits = etcd::validate_bootstrap(out.config); !fits) return base::fail(base::Code::not_found, fits.error().detail);
  return out;
}

}  // namespace lockstep
