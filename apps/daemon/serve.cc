// Defines lockstep::serve() (lockstep/service.h).
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "apps/archive/service_archive.h"
#include "apps/daemon/handlers/handler_monitor.h"
#include "apps/daemon/run.h"
#include "apps/daemon/service_program.h"
#include "apps/dump/dump_command.h"
#include "apps/evolution/commands.h"
#include "apps/flight/replay/replay_command.h"
#include "apps/runs/command_table.h"
#include "core/service/validation.h"
#include "io/real/log_target.h"
#include "io/real/workers.h"
#include "lockstep/service.h"

namespace {

// These commands run handlers outside a cluster.
int run_offline_command(const std::string& name, const lockstep::ServiceFactory& make_service, std::vector<std::string> arguments) {
  service::Options options;
  options.handler_watch = std::make_shared<shell::HandlerMonitor>(shell::HandlerMonitor::Output::standard_error);
  const archive::Application application = archive::service_application(name, make_service, options);
  const service::Schema schema(make_service());
  const runs::CommandTable table{name,
                                 "",
                                 {{"Read an archive that `lockstep archive follow` has written", archive::reading_commands(application)},
                                  {"Test this build on it", archive::rehearsal_commands(application)},
                                  {"Test this build on a backup", {shell::evolution::upgrade_check_command(application, schema, {})}}}};
  return runs::dispatch(table, std::move(arguments));
}

}  // namespace

int lockstep::serve(int argc, char** argv, const ServiceFactory& make_service) { return serve(argc, argv, Flags(), make_service); }

int lockstep::serve(int argc, char** argv, const Flags& flags, const ServiceFactory& make_service) {
  std::string name = argc > 0 ? std::filesystem::path(argv[0]).filename().string() : "";
  if (name.empty()) name = "service";
  const auto refuse = [&name](const std::string& why) {
    io::real::write_to_stderr(name + ": " + why + "\n");
    return static_cast<int>(shell::ExitCode::failed);
  };
  std::unique_ptr<Service> sample = make_service();
  if (sample == nullptr) return refuse("the service's factory returned null");
  if (const base::Status valid = ::service::validate(*sample); !valid) return refuse(valid.error().detail);
  const detail::Definition& definition = detail::definition_of(*sample);
  shell::ServiceProgram program(name, definition.name, definition.version, make_service, definition.authenticator.has_value());
  std::vector<std::string> arguments(argv + std::min(argc, 1), argv + argc);
  const std::string command = arguments.empty() ? "" : arguments.front();
  if (command == "dump" || command == "edit" || command == "schema") {
    const ::service::Schema schema(std::move(sample));
    const std::vector commands = {shell::dump_command(name, schema), shell::evolution::edit_command(name, schema),
                                  shell::evolution::schema_command(name, schema)};
    return runs::dispatch({name, "", {{"Commands", commands}}}, std::move(arguments));
  }
  sample.reset();
  if (const base::Status added = program.add_own_flags(flags); !added) return refuse(added.error().detail);

  if (command == "replay") {
    return runs::dispatch({name, "", {{"Commands", {shell::replay_command(program)}}}}, std::move(arguments));
  }
  if (command == "archive" || command == "upgrade") return run_offline_command(name, make_service, std::move(arguments));
  program.use_monitor(std::make_shared<shell::HandlerMonitor>(shell::HandlerMonitor::Output::log));
  const int exit_code = shell::run(program, arguments);
  // A delivery function that still runs may use the variables of main(), and any library's static state.
  if (io::real::has_running_calls()) {
    std::fflush(nullptr);
    std::_Exit(exit_code);
  }
  return exit_code;
}
