#include "apps/lib/hosting/daemon/start_sequence.h"

#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "apps/lib/hosting/daemon/daemon.h"
#include "apps/lib/hosting/daemon/process/memory_lock.h"
#include "apps/lib/hosting/daemon/process/process_files.h"
#include "apps/lib/hosting/directory/data_directory_check.h"
#include "apps/lib/hosting/directory/log_directory.h"
#include "apps/lib/hosting/directory/markers.h"
#include "apps/lib/runs/executable_id.h"

namespace hosting::inline lockstep_internal {

base::Result<MemberDirectories> prepare_member(const Settings& settings, Member& member) {
  const Program& program = *settings.program;
  ProcessOptions& options = member.options;
  const base::Result<std::vector<std::string>> warnings = prepare_data_directory(settings, member);
  if (!warnings) return base::fail(warnings.error());
  options.warnings.insert(options.warnings.end(), warnings->begin(), warnings->end());

  base::Result<io::real::DataDirectory> data = io::real::DataDirectory::open(options.data_directory);
  if (!data) return base::fail(data.error().code, data.error().detail + "; choose another directory with --data-dir");
  if (!program.is_etcd()) {
    if (const base::Status named = write_service_file(*data, program.service()); !named) return base::fail(named.error());
  }
  base::Result<io::real::Descriptor> wal = use_log_directory(program, options.data_directory, options.log_directory);
  if (!wal) return base::fail(wal.error());
  if (const base::Status marked = write_marker(*data); !marked) return base::fail(marked.error());

  if (options.locks_memory) {
    if (const base::Status locked = lock_memory(); !locked) return base::fail(locked.error());
  }
  member.config.process = std::make_shared<ProcessFiles>("/proc/", options.data_directory);
  member.config.build = runs::executable_id();
  return MemberDirectories{std::move(*data), std::move(*wal)};
}

MemberEnd run_member(const Settings& settings, const Host& host, const MemberDirectories& directories, const Member& member,
                     Handover& handover, Owner& owner) {
  // A renewal drops the flag by itself, although the operator's configuration may still have it.
  const bool records_start = !settings.program->is_etcd() && member.options.has_log && handover.renewals == 0;
  if (records_start) {
    if (base::Status recorded = record_start(directories.data, member.config.force_new_cluster); !recorded) return {recorded};
  }
  bool has_served = false;
  MemberEnd end;
  for (;;) {
    if (handover.directories) end.status = check_wal(*handover.directories, directories.data);
    if (!end.status) return end;

    auto daemon = std::make_unique<Daemon>(settings, host, directories.data, member, handover, owner);
    const base::Status status = daemon->run();
    settings.program->on_stopped();
    end = {status, daemon->was_ready(), daemon->is_removed()};
    has_served = has_served || end.was_ready;
    if (!daemon->needs_restart()) {
      // The operator may repeat a start that has failed, for example at a busy port.
      if (records_start && !has_served) std::ignore = record_start(directories.data, false);
      return end;
    }

    const bool is_renewal = daemon->is_renewal();
    daemon.reset();
    end.status = {};
    if (is_renewal) owner.renew();
  }
}

}  // namespace hosting
