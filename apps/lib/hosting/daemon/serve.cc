// Defines lockstep::serve() (lockstep/service.h).
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "apps/lib/archive/service_archive.h"
#include "apps/lib/hosting/daemon/handlers/handler_monitor.h"
#include "apps/lib/hosting/daemon/process/machine.h"
#include "apps/lib/hosting/daemon/run.h"
#include "apps/lib/hosting/daemon/service_program.h"
#include "apps/lib/hosting/dump/dump_command.h"
#include "apps/lib/hosting/evolution/commands.h"
#include "apps/lib/hosting/replay/replay_command.h"
#include "apps/lib/runs/command_table.h"
#include "io/real/log_target.h"
#include "io/real/workers.h"
#include "lockstep/service.h"
#include "storage/sqlite/guest.h"

namespace {

constexpr int kSignalExitCodes = 128;  // shells add the signal's number to this

std::atomic<bool> is_serving = false;
std::atomic<int> stop_signal = 0;  // of the last member that serve() has run

void flush_standard_streams() {
  std::cout.flush();
  std::clog.flush();
  std::wcout.flush();
  std::wclog.flush();
  std::fflush(nullptr);
}

// If main() returns what serve() has returned after a signal, the process ends by that signal. systemd takes only that for a clean stop.
void end_by_stop_signal(int exit_code, void* /*argument*/) {
  if (stop_signal == 0 || exit_code != kSignalExitCodes + stop_signal) return;
  flush_standard_streams();
  hosting::end_by_signal(stop_signal);
}

// Exit handlers run in reverse order, so this one follows the destructors of the program's static objects.
[[gnu::constructor(101)]] void register_exit_handler() { ::on_exit(end_by_stop_signal, nullptr); }

// Returns false if a delivery function is still running after a while.
bool wait_for_deliveries() {
  constexpr std::chrono::milliseconds kPause(10);
  for (auto left = std::chrono::seconds(2) / kPause; left > 0 && io::real::has_running_calls(); --left) std::this_thread::sleep_for(kPause);
  return !io::real::has_running_calls();
}

int run_daemon(hosting::ServiceProgram& program, const std::vector<std::string>& arguments) {
  program.use_monitor(std::make_shared<hosting::HandlerMonitor>(hosting::HandlerMonitor::Output::log));
  const int result = hosting::run_until_stopped(program, arguments);
  const int signal = std::max(-result, 0);

  // A delivery function that still runs may use the variables of main(), and any library's static state.
  if (!wait_for_deliveries()) {
    flush_standard_streams();
    if (signal != 0) hosting::end_by_signal(signal);
    std::_Exit(result);
  }
  program.use_monitor(nullptr);
  stop_signal = signal;
  if (signal == 0) return result;
  return ::getpid() == 1 ? 0 : kSignalExitCodes + signal;  // no signal can end process 1
}

// These commands run handlers outside a cluster.
int run_offline_command(const std::string& name, const lockstep::ServiceFactory& make_service, std::vector<std::string> arguments) {
  service::Options options;
  options.handler_watch = std::make_shared<hosting::HandlerMonitor>(hosting::HandlerMonitor::Output::standard_error);
  const archive::Application application = archive::service_application(name, make_service, options);
  const service::Schema schema(make_service());
  const runs::CommandTable table{name,
                                 "",
                                 {{"Read an archive that `lockstep archive follow` has written", archive::reading_commands(application)},
                                  {"Test this build on it", archive::rehearsal_commands(application)},
                                  {"Test this build on a backup", {hosting::evolution::upgrade_check_command(application, schema, {})}}}};
  return runs::dispatch(table, std::move(arguments));
}

}  // namespace

int lockstep::serve(int argc, char** argv, const ServiceFactory& make_service) { return serve(argc, argv, Flags(), make_service); }

int lockstep::serve(int argc, char** argv, const Flags& flags, const ServiceFactory& make_service) {
  sqlite::keep_memory_statistics();
  std::string name = argc > 0 ? std::filesystem::path(argv[0]).filename().string() : "";
  if (name.empty()) name = "service";
  const auto refuse = [&name](const std::string& why) {
    io::real::write_to_stderr(name + ": " + why + "\n");
    return static_cast<int>(hosting::ExitCode::failed);
  };
  base::Result<std::unique_ptr<Service>> made = hosting::make_valid_service(make_service);
  if (!made) return refuse(made.error().detail);
  std::unique_ptr<Service> sample = std::move(*made);
  const detail::Definition& definition = detail::definition_of(*sample);
  hosting::ServiceProgram program(name, definition.name, definition.version, make_service, definition.authenticator.has_value());
  std::vector<std::string> arguments(argv + std::min(argc, 1), argv + argc);
  const std::string command = arguments.empty() ? "" : arguments.front();
  if (command == "dump" || command == "edit" || command == "schema") {
    const ::service::Schema schema(std::move(sample));
    const std::vector commands = {hosting::dump_command(name, schema), hosting::evolution::edit_command(name, schema),
                                  hosting::evolution::schema_command(name, schema)};
    return runs::dispatch({name, "", {{"Commands", commands}}}, std::move(arguments));
  }
  sample.reset();
  if (const base::Status added = program.add_own_flags(flags); !added) return refuse(added.error().detail);

  if (command == "replay") {
    return runs::dispatch({name, "", {{"Commands", {hosting::replay_command(program)}}}}, std::move(arguments));
  }
  if (command == "archive" || command == "upgrade") return run_offline_command(name, make_service, std::move(arguments));

  if (is_serving.exchange(true)) return refuse("serve() is already running; for several members in one process, use <lockstep/member.h>");
  const int exit_code = run_daemon(program, arguments);
  is_serving = false;
  return exit_code;
}
