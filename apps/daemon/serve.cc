// Defines lockstep::serve() (lockstep/service.h).
#include <algorithm>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "apps/daemon/run.h"
#include "apps/daemon/service_program.h"
#include "apps/flight/replay/replay_command.h"
#include "apps/runs/command_table.h"
#include "core/service/schema.h"
#include "io/real/log_target.h"
#include "lockstep/service.h"

int lockstep::serve(int argc, char** argv, const ServiceFactory& make_service) {
  std::string name = argc > 0 ? std::filesystem::path(argv[0]).filename().string() : "";
  if (name.empty()) name = "service";
  std::unique_ptr<Service> sample = make_service();
  const base::Status valid = sample ? ::service::validate(*sample) : base::fail(base::Code::invalid, "the service's factory returned null");
  if (!valid) {
    io::real::write_to_stderr(name + ": " + valid.error().detail + "\n");
    return static_cast<int>(shell::ExitCode::failed);
  }
  const detail::Definition& definition = detail::definition_of(*sample);
  const shell::ServiceProgram program(name, definition.name, definition.version, make_service);
  sample.reset();

  std::vector<std::string> arguments(argv + std::min(argc, 1), argv + argc);
  if (arguments.empty() || arguments.front() != "replay") return shell::run(program, arguments);
  return runs::dispatch({name, "", {{"Commands", {shell::replay_command(program)}}}}, std::move(arguments));
}
