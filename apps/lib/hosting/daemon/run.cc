#include "apps/lib/hosting/daemon/run.h"

#include <unistd.h>

#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/hosting/daemon/check.h"
#include "apps/lib/hosting/daemon/dev/dev_command.h"
#include "apps/lib/hosting/daemon/process/handover.h"
#include "apps/lib/hosting/daemon/process/loaded_libraries.h"
#include "apps/lib/hosting/daemon/process/machine.h"
#include "apps/lib/hosting/daemon/process_owner.h"
#include "apps/lib/hosting/daemon/start_sequence.h"
#include "apps/lib/hosting/directory/importer.h"
#include "apps/lib/hosting/settings/command_line.h"
#include "apps/lib/hosting/settings/config_file.h"
#include "apps/lib/hosting/settings/foreign_variables.h"
#include "apps/lib/hosting/settings/machine_memory.h"
#include "apps/lib/hosting/settings/open_administration.h"
#include "apps/lib/hosting/settings/options.h"
#include "apps/lib/hosting/settings/usage.h"
#include "apps/lib/hosting/settings/values.h"
#include "apps/lib/runs/command_table.h"
#include "core/base/format.h"
#include "io/real/log_fatal.h"
#include "io/real/log_target.h"

namespace hosting::inline lockstep_internal {
namespace {

// etcd logs this message for a failed start, whatever the cause.
std::string_view start_failed(const Program& program) { return program.is_etcd() ? "discovery failed" : "the member cannot start"; }

// One line, and the exit code.
int report_refusal(const Program& program, const Refusal& why) {
  io::real::write_to_stderr(program.name() + ": " + why.text +
                            (why.exit_code == ExitCode::bad_syntax ? "; see " + program.name() + " --help\n" : "\n"));
  return static_cast<int>(why.exit_code);
}

// Reports the error as report_refusal() does, and also writes a fatal line to the log if that is open.
int report_failure(const Program& program, const base::Error& error) {
  io::real::log_fatal(start_failed(program), error.detail);
  return report_refusal(program, {ExitCode::failed, error.detail});
}

// Reports the refusal, and also writes a fatal line to the log that `settings` describe, unless this is a check or that log cannot be
// opened.
int refused_settings(const Refusal& why, const Settings& settings, bool is_check) {
  if (const Parsed<LogOptions> log = read_log(settings); log && !is_check) {
    if (const auto writer = open_log(*log))
      io::real::FatalLog(*writer, log->format, log->program).write("failed to verify flags", why.text);
  }
  return report_refusal(*settings.program, why);
}

std::vector<std::string> environment() {
  std::vector<std::string> lines;
  for (char** line = environ; *line != nullptr; ++line) lines.emplace_back(*line);
  return lines;
}

}  // namespace

int run_until_stopped(const Program& program, const std::vector<std::string>& arguments, const Importer* importer) {
  open_missing_descriptors();
  if (!arguments.empty() && arguments.front() == "dev") return run_dev_command(program, arguments);
  const LoadedLibraries libraries;
  Parsed<Settings> settings = parse_arguments(program, arguments);
  if (!settings) return report_refusal(program, settings.error());
  if (settings->is_set("help")) {
    base::print("{}", settings->get("help") == kHelpAll ? full_help_text(program) : help_text(program));
    return runs::finish_output(static_cast<int>(ExitCode::success));
  }
  if (parse_boolean(settings->get("version")) == true) {
    base::print("{}", program.version_text());
    return runs::finish_output(static_cast<int>(ExitCode::success));
  }
  Parsed<Settings> extended = add_environment(*settings, environment());
  if (!extended) return refused_settings(extended.error(), *settings, parse_boolean(settings->get("check")) == true);
  const bool is_check = parse_boolean(extended->get("check")) == true;
  Handover handover = take_handover(*settings).value_or(Handover());
  if (handover.renewals == 0) settings = with_config_file(*extended);
  if (!settings) return refused_settings(settings.error(), *extended, is_check);
  const Host host{default_host(), machine_memory_bytes()};
  Parsed<Member> member = program.make_member(*settings, host, false);
  if (!member) return refused_settings(located(member.error(), *settings), *settings, is_check);
  ProcessOptions& options = member->options;
  const Parsed<std::vector<std::string>> ignored = check_foreign_variables(*settings, environment(), options.has_log);
  if (!ignored) return refused_settings(ignored.error(), *settings, is_check);
  options.warnings.insert(options.warnings.end(), ignored->begin(), ignored->end());
  const bool imports = importer != nullptr && importer->is_needed(options);
  if (is_check) {
    if (const auto open = open_administration_warning(*settings, *member)) options.warnings.push_back(*open);
    const base::Result<std::string> import_text = imports ? importer->describe(*settings, host) : std::string();
    if (!import_text) return report_refusal(program, {ExitCode::failed, import_text.error().detail});
    const Parsed<std::string> text = check(*settings, *member, *import_text);
    if (!text) return report_refusal(program, text.error());
    base::print("{}", *text);
    if (settings->has_unknown_keys)
      return report_refusal(program,
                            {ExitCode::failed, settings->file + " has unknown keys, which " + program.name() + " would ignore at startup"});
    return runs::finish_output(static_cast<int>(ExitCode::success));
  }
  base::Result<std::shared_ptr<io::real::LogWriter>> log = open_log(options.log);
  if (!log) return report_failure(program, log.error());
  options.log.writer = std::move(*log);
  std::optional<io::real::FatalLog> fatal_log(std::in_place, options.log.writer, options.log.format, program.name());
  // Everything in the log is written before the process ends.
  const auto close_log = [&] {
    fatal_log.reset();
    options.log.writer.reset();
  };
  if (handover.directories) {
    if (const base::Status same = check_paths(*handover.directories, options.data_directory); !same)
      return report_failure(program, same.error());
  }
  if (imports) {
    const base::Result<int> interrupted = importer->run(*settings, host, options.log);
    if (!interrupted) return report_failure(program, interrupted.error());
    if (*interrupted != 0) {
      close_log();
      return -*interrupted;
    }
  }
  const base::Result<MemberDirectories> directories = prepare_member(*settings, *member);
  if (!directories) return report_failure(program, directories.error());

  ProcessOwner owner(arguments, libraries, *settings, *member, handover);
  const MemberEnd end = run_member(*settings, host, *directories, *member, handover, owner);
  if (!end.status) {
    std::string text = end.status.error().detail;
    if (end.status.error().code == base::Code::damaged && program.is_etcd()) {
      text += ". Without a sound member or a recent backup, save what is intact with `lockstep snapshot export FILE --skip-damaged " +
              ("--data-dir " + options.data_directory + "`");
    }
    io::real::log_fatal(end.was_ready ? "the member has failed" : start_failed(program), text);
  }
  close_log();
  if (!end.status) return report_refusal(program, {ExitCode::failed, end.status.error().detail});
  return -owner.signal();
}

int run(const Program& program, const std::vector<std::string>& arguments, const Importer* importer) {
  const int result = run_until_stopped(program, arguments, importer);
  if (result < 0) end_by_signal(-result);
  return result;
}

}  // namespace hosting
