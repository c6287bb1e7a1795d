// lockstepd: an etcd v3 server.
#include <unistd.h>

#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lockstepd/check.h"
#include "apps/lockstepd/command_line.h"
#include "apps/lockstepd/config_file.h"
#include "apps/lockstepd/daemon.h"
#include "apps/lockstepd/data_directory_check.h"
#include "apps/lockstepd/etcd_files.h"
#include "apps/lockstepd/log_directory.h"
#include "apps/lockstepd/machine.h"
#include "apps/lockstepd/machine_memory.h"
#include "apps/lockstepd/memory_lock.h"
#include "apps/lockstepd/options.h"
#include "apps/lockstepd/process_files.h"
#include "apps/lockstepd/recorded_flags.h"
#include "apps/lockstepd/usage.h"
#include "apps/lockstepd/values.h"
#include "core/etcd/config.h"
#include "io/real/log_fatal.h"
#include "io/real/log_target.h"

namespace lockstepd {
namespace {

constexpr std::string_view kStartFailed = "discovery failed";  // etcd's message for a failed start, whatever the cause

// One line, and the exit code.
int refused(const Refusal& why) {
  io::real::write_to_stderr("lockstepd: " + why.text + (why.exit_code == ExitCode::bad_syntax ? "; see lockstepd --help\n" : "\n"));
  return static_cast<int>(why.exit_code);
}

// Also a fatal line in the log, once that is open.
int failed(const base::Error& error) {
  io::real::log_fatal(kStartFailed, error.detail);
  return refused({ExitCode::failed, error.detail});
}

// Also a fatal line in the log that `settings` describe, unless they ask for a check or that log cannot be opened.
int refused_settings(const Refusal& why, const Settings& settings, bool is_check) {
  if (const Parsed<LogOptions> log = read_log(settings); log && !is_check) {
    if (const auto writer = open_log(*log)) io::real::FatalLog(*writer, log->format, "lockstepd").write("failed to verify flags", why.text);
  }
  return refused(why);
}

std::vector<std::string> environment() {
  std::vector<std::string> lines;
  for (char** line = environ; *line != nullptr; ++line) lines.emplace_back(*line);
  return lines;
}

int run(const std::vector<std::string>& arguments) {
  open_missing_descriptors();
  Parsed<Settings> settings = parse_arguments(arguments);
  if (!settings) return refused(settings.error());
  if (settings->is_set("help")) {
    std::fputs(help_text().c_str(), stdout);
    return static_cast<int>(ExitCode::success);
  }
  if (parse_boolean(settings->get("version")) == true) {
    std::fputs(version_text().c_str(), stdout);
    return static_cast<int>(ExitCode::success);
  }
  Parsed<Settings> extended = add_environment(*settings, environment());
  if (!extended) return refused_settings(extended.error(), *settings, parse_boolean(settings->get("check")) == true);
  const bool is_check = parse_boolean(extended->get("check")) == true;
  settings = with_config_file(*extended);
  if (!settings) return refused_settings(settings.error(), *extended, is_check);
  const std::string host = default_host();
  const std::uint64_t memory_bytes = machine_memory_bytes();
  Parsed<Options> options = make_options(*settings, host);
  if (!options) return refused_settings(located(options.error(), *settings), *settings, is_check);
  use_memory_of(memory_bytes, *options);
  if (const base::Status status = etcd::validate(options->config); !status) {
    return refused_settings(located({ExitCode::failed, status.error().detail}, *settings), *settings, is_check);
  }
  if (is_check) {
    const Parsed<std::string> text = check(*settings, *options);
    if (!text) return refused(text.error());
    std::fputs(text->c_str(), stdout);
    if (settings->has_unknown_keys) return refused({ExitCode::failed, settings->file + " has unknown keys, which lockstepd would ignore at startup"});
    return static_cast<int>(ExitCode::success);
  }
  base::Result<std::shared_ptr<io::real::LogWriter>> log = open_log(options->log);
  if (!log) return failed(log.error());
  options->log.writer = std::move(*log);
  std::optional<io::real::FatalLog> fatal_log(std::in_place, options->log.writer, options->log.format, "lockstepd");
  const base::Result<std::vector<std::string>> warnings = prepare_data_directory(*settings, *options);
  if (!warnings) return failed(warnings.error());
  options->warnings.insert(options->warnings.end(), warnings->begin(), warnings->end());
  const base::Result<io::real::DataDirectory> directory = io::real::DataDirectory::open(options->data_directory);
  if (!directory) return failed({directory.error().code, directory.error().detail + "; choose another directory with --data-dir"});

  const base::Result<io::real::Descriptor> log_directory = use_log_directory(options->data_directory, options->log_directory);
  if (!log_directory) return failed(log_directory.error());
  if (const base::Status marked = write_marker(*directory); !marked) return failed(marked.error());
  if (options->locks_memory) {
    if (const base::Status locked = lock_memory(); !locked) return failed(locked.error());
  }

  options->config.process = std::make_shared<ProcessFiles>("/proc/", options->data_directory);
  base::Result<int> signal = 0;
  bool was_ready = false;
  {
    Daemon daemon(*directory, *options, head_of(*settings, host, memory_bytes));
    signal = daemon.run();
    was_ready = daemon.was_ready();
  }
  if (!signal) io::real::log_fatal(was_ready ? "the member has failed" : kStartFailed, signal.error().detail);
  fatal_log.reset();
  options->log.writer.reset();  // all that it has is written first
  if (!signal) return refused({ExitCode::failed, signal.error().detail});
  if (*signal == 0) return static_cast<int>(ExitCode::success);
  end_by_signal(*signal);
}

}  // namespace
}  // namespace lockstepd

int main(int count, char** arguments) { return lockstepd::run(std::vector<std::string>(arguments + 1, arguments + count)); }
