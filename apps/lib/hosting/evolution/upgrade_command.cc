// Defines upgrade_check_command() (commands.h).
//
// The user's handlers may crash or hang, so they run in a child process. The parent names their last rows, and removes the copy.
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "apps/lib/client/backup_source.h"
#include "apps/lib/client/temporary_directory.h"
#include "apps/lib/hosting/dump/options.h"
#include "apps/lib/hosting/evolution/commands.h"
#include "apps/lib/hosting/evolution/upgrade_check.h"
#include "core/base/format.h"
#include "io/real/errors.h"

namespace hosting::evolution::inline lockstep_internal {

namespace {

// The child's exit codes. A handler that calls exit() is unlikely to choose one of them.
constexpr int kCheckPassed = 80;
constexpr int kCheckFailed = 81;

struct CheckJob {
  const archive::Application& application;
  const std::vector<archive::Invariant>& invariants;
  std::string backup;
  std::string directory;
};

[[noreturn]] void fail_check(const CheckJob& job, const std::string& why) {
  report_error(job.application.program, job.backup + ": " + why);
  std::_Exit(kCheckFailed);
}

[[noreturn]] void run_check(const CheckJob& job, LastReads& last_reads) {
  base::Result<lockstep::BackupSource> source = lockstep::BackupSource::open(job.backup);
  if (!source) fail_check(job, source.error().detail);
  if (!service::looks_like_backup(*source)) fail_check(job, "it is not the backup of a service; `lockstep snapshot save` writes one");
  const base::Result<service::BackupFile> backup = service::BackupFile::open(*source);
  if (!backup) fail_check(job, backup.error().detail);
  if (backup->summary().may_be_corrupt) base::println(stderr, "warning: the backup was saved during the CORRUPT alarm, and may lack rows");
  const base::Result<io::real::DataDirectory> directory = io::real::DataDirectory::open(job.directory);
  if (!directory) fail_check(job, directory.error().detail);

  ScratchService scratch(*directory, job.application);
  const base::Result<std::uint64_t> problems = check_upgrade(scratch, *backup, job.invariants, last_reads);
  if (!problems) fail_check(job, problems.error().detail);
  if (*problems > 0) fail_check(job, "found " + std::to_string(*problems) + (*problems == 1 ? " problem" : " problems"));
  std::fflush(nullptr);
  std::_Exit(kCheckPassed);
}

// Returns the command's exit code.
int supervise_check(const CheckJob& job, const service::Schema& schema, base::Duration limit) {
  const auto began = std::chrono::steady_clock::now();
  LastReads last_reads(schema);
  sigset_t awaited;
  sigset_t before;
  ::sigemptyset(&awaited);
  ::sigaddset(&awaited, SIGCHLD);
  for (const int signal : {SIGHUP, SIGINT, SIGQUIT, SIGTERM}) {
    // A blocked signal would arrive even if `nohup` has made the process ignore it.
    struct sigaction action{};
    if (::sigaction(signal, nullptr, &action) == 0 && action.sa_handler != SIG_IGN) ::sigaddset(&awaited, signal);
  }
  ::pthread_sigmask(SIG_BLOCK, &awaited, &before);
  std::signal(SIGCHLD, SIG_DFL);
  std::signal(SIGPIPE, SIG_IGN);

  std::fflush(nullptr);
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child < 0) return report_error(job.application.program, "cannot start a process: " + io::real::reason_text(errno));
  if (child == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) std::_Exit(kCheckFailed);
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    run_check(job, last_reads);
  }

  std::string why;
  int status = 0;
  rusage usage{};
  while (::wait4(child, &status, WNOHANG, &usage) == 0) {
    const timespec poll_interval{0, 100'000'000};
    const int signal = ::sigtimedwait(&awaited, nullptr, &poll_interval);
    if (signal > 0 && signal != SIGCHLD) why = "the check was interrupted";
    else if (std::chrono::steady_clock::now() - began > limit) why = "the upgrade has not ended within --time-limit";
    if (!why.empty()) ::kill(child, SIGKILL);
  }

  const int code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  if (code != kCheckPassed && code != kCheckFailed) {
    if (why.empty())
      why = WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL ? "the check was killed, perhaps for lack of memory"
                                                               : "the upgrade has crashed";
    base::print("problem: {}\n{}", why, last_reads.text());
  }
  const std::chrono::duration<double> elapsed = std::chrono::steady_clock::now() - began;
  base::println("{} after {:.1f} s, with at most {} MiB of memory", code == kCheckPassed ? "passed" : "FAILED", elapsed.count(),
                usage.ru_maxrss / 1024);
  return code == kCheckPassed ? 0 : 1;
}

}  // namespace

runs::Command upgrade_check_command(const archive::Application& application, const service::Schema& schema,
                                    std::vector<archive::Invariant> invariants) {
  for (std::size_t position = 0; position < schema.definition().invariants.size(); ++position) {
    const auto holds = [position](const lockstep::Service& service, const lockstep::Read& at) {
      return lockstep::detail::invariants_of(service)[position].holds(at);
    };
    invariants.push_back({schema.definition().invariants[position].name, holds});
  }
  const auto run = [&application, &schema, checks = std::move(invariants)](const runs::Flags& flags) -> base::Result<int> {
    if (flags.words().size() != 1) return runs::usage_error("name one backup");
    const base::Result<base::Duration> limit = dump::read_timeout(flags, "time-limit");
    if (!limit) return base::fail(limit.error());
    std::string directory = lockstep::temporary_directory() + "/lockstep-upgrade-" + std::string(6, 'X');
    if (::mkdtemp(directory.data()) == nullptr) {
      return report_error(application.program, "cannot create " + directory + ": " + io::real::reason_text(errno) + "; set TMPDIR");
    }
    const int code = supervise_check({application, checks, flags.words().front(), directory}, schema, *limit);
    std::error_code ignored;
    std::filesystem::remove_all(directory, ignored);
    return code;
  };
  return {
      .name = "upgrade check",
      .arguments = "BACKUP",
      .summary = "run the upgrade to this build on a copy of a backup",
      .description =
          "Compares the schemas, decodes every row, runs the hooks, migrations and tasks to their end, compares each index with its table, "
          "and checks the service's invariants. The simulator's program also checks those of the simulation. "
          "The command changes no cluster and delivers nothing. It needs a "
          "member's memory, and disk space for the upgraded store in TMPDIR (default: /var/tmp).",
      .flags = {{"time-limit", "TIME", "fail if the check takes longer, as it does with a task that never ends", "1h"}},
      .example = "upgrade check backup.db",
      .exit_codes = "0 the upgrade works; 1 it does not, or the check has failed; 2 invalid command line.",
      .run = run};
}

}  // namespace hosting::evolution
