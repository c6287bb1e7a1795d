// lockstepd: an etcd v3 server.
#include <unistd.h>

#include <cstdio>
#include <memory>
#include <string>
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

namespace lockstepd {
namespace {

// One line, and the exit code.
int refused(const Refusal& why) {
  std::fprintf(stderr, "lockstepd: %s%s\n", why.text.c_str(), why.exit_code == ExitCode::bad_syntax ? "; see lockstepd --help" : "");
  return static_cast<int>(why.exit_code);
}
int failed(const base::Error& error) { return refused({ExitCode::failed, error.detail}); }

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
  settings = add_environment(std::move(*settings), environment());
  if (!settings) return refused(settings.error());
  const bool is_check = parse_boolean(settings->get("check")) == true;
  settings = with_config_file(std::move(*settings));
  if (!settings) return refused(settings.error());
  const std::string host = default_host();
  const std::uint64_t memory_bytes = machine_memory_bytes();
  Parsed<Options> options = make_options(*settings, host);
  if (!options) return refused(located(options.error(), *settings));
  use_memory_of(memory_bytes, *options);
  if (const base::Status status = etcd::validate(options->config); !status) {
    return refused(located({ExitCode::failed, status.error().detail}, *settings));
  }
  if (is_check) {
    const Parsed<std::string> text = check(*settings, *options);
    if (!text) return refused(text.error());
    std::fputs(text->c_str(), stdout);
    if (settings->has_unknown_keys) return refused({ExitCode::failed, settings->file + " has unknown keys, which a start would pass over"});
    return static_cast<int>(ExitCode::success);
  }
  base::Result<std::shared_ptr<io::real::LogWriter>> log = open_log(options->log);
  if (!log) return failed(log.error());
  options->log.writer = std::move(*log);
  const base::Result<std::vector<std::string>> warnings = prepare_data_directory(*settings, *options);
  if (!warnings) return failed(warnings.error());
  options->warnings.insert(options->warnings.end(), warnings->begin(), warnings->end());
  const base::Result<io::real::DataDirectory> directory = io::real::DataDirectory::open(options->data_directory);
  if (!directory) return failed({directory.error().code, directory.error().detail + "; name another place with --data-dir"});

  const base::Result<io::real::Descriptor> log_directory = use_log_directory(options->data_directory, options->log_directory);
  if (!log_directory) return failed(log_directory.error());
  if (const base::Status marked = write_marker(*directory); !marked) return failed(marked.error());
  if (options->locks_memory) {
    if (const base::Status locked = lock_memory(); !locked) return failed(locked.error());
  }

  options->config.process = std::make_shared<ProcessFiles>("/proc/", options->data_directory);
  base::Result<int> signal = 0;
  {
    Daemon daemon(*directory, *options, head_of(*settings, host, memory_bytes));
    signal = daemon.run();
  }
  options->log.writer.reset();  // all that it has is written first
  if (!signal) return failed(signal.error());
  if (*signal == 0) return static_cast<int>(ExitCode::success);
  end_by_signal(*signal);
}

}  // namespace
}  // namespace lockstepd

int main(int count, char** arguments) { return lockstepd::run(std::vector<std::string>(arguments + 1, arguments + count)); }
