// apps/lib/archive/service_archive.h: a service as the application of an archive, and the commands that test a build on its history.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "apps/lib/archive/commands.h"
#include "core/service/server/application.h"

namespace archive::inline lockstep_internal {

// `options` are those of the members that replay the archive.
Application service_application(const std::string& program, const lockstep::ServiceFactory& make_service, const service::Options& options);

// `archive rehearse`, and `archive changes`, with which it runs the other build. `application` is a service's, and outlives them.
std::vector<runs::Command> rehearsal_commands(const Application& application);

struct Invariant {
  std::string name;
  std::function<bool(const lockstep::Service& service, const lockstep::Read& at)> holds;
};
// Returns the command `archive bisect`. `application` belongs to a service, and outlives the command.
runs::Command bisect_command(const Application& application, std::vector<Invariant> invariants);

}  // namespace archive
