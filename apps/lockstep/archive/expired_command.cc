// lockstep archive expired: selects the files that a copy of an archive no longer needs.
#include <algorithm>
#include <chrono>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include "apps/lib/archive/session.h"
#include "apps/lib/hosting/settings/values.h"
#include "apps/lockstep/archive/commands.h"
#include "core/archive/expiry.h"
#include "core/base/format.h"
#include "core/base/text.h"

namespace lockstep {

namespace {

// A line that is not understood can only keep a file.
std::vector<archive::FileName> read_copied_names() {
  std::vector<archive::FileName> names;
  for (std::string line; std::getline(std::cin, line);) {
    if (const std::optional<archive::FileName> name = archive::parse_file_name(base::trimmed(line))) names.push_back(*name);
  }
  return names;
}

// The archiver's running time is later than that of its newest file, so files only expire later by this one.
archive::ArchiveTime time_of(const archive::History& history) {
  archive::ArchiveTime now{{std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count()}, 0};
  for (const std::vector<archive::File>* const files : {&history.bases, &history.logs}) {
    for (const archive::File& file : *files) now.running = std::max(now.running, file.header.running_time());
  }
  return now;
}

base::Result<int> print_expired(archive::Session& session, base::Duration retention) {
  const std::vector<archive::FileName> copied = read_copied_names();
  const base::Result<std::vector<archive::FileName>> names = archive::list_files(session.archive());
  if (!names) return base::fail(names.error());
  const archive::History& newest = session.histories().back();
  const std::optional<archive::Expiry> expiry =
      find_expired_in_copy({session.histories(), newest, time_of(newest), retention}, *names, copied);
  if (!expiry) return 0;

  const base::Result<archive::File> kept = archive::read_file(session.archive(), expiry->kept);
  const base::Result<base::Hash128> state = kept ? archive::check_base(session.archive(), *kept) : base::fail(kept.error());
  if (!state) return base::fail(state.error().code, state.error().detail + "; no file before it has expired");
  for (const archive::FileName& name : expiry->expired) base::println("{}", to_text(name));
  return 0;
}

base::Result<int> run_expired(const runs::Flags& flags) {
  const std::optional<base::Duration> retention = hosting::parse_duration(flags.text("retention"));
  if (!retention || *retention < base::Duration()) {
    return runs::bad_value({"retention", flags.text("retention")}, "a time in units up to hours, such as 168h");
  }
  return archive::Session::run_without_history(etcd_archive(), flags,
                                               [&retention](archive::Session& session) { return print_expired(session, *retention); });
}

}  // namespace

runs::Command archive_expired_command() {
  return {.name = "archive expired",
          .arguments = "DIR",
          .summary = "select the files that a copy of an archive no longer needs",
          .description =
              "Reads the names of a copy's files from the standard input, one on each line, and prints those that have expired. DIR is the "
              "archiver's own directory. A file has expired only if DIR and the copy both have the base that replaces it, so the copy "
              "keeps what DIR has lost. The command removes nothing, and accepts the archive of any service.",
          .flags = {{"retention", "TIME", "the archiver's --retention; 0 keeps all", "168h"}},
          .example = "archive expired /var/lib/lockstep-archive --retention 168h",
          .exit_codes = "0 success; 1 the directory cannot be read; 2 invalid command line.",
          .run = run_expired};
}

}  // namespace lockstep
