// apps/daemon/service_program.h: a user's service as a program on the daemon shell.
#pragma once

#include <cstdint>
#include <string>

#include "apps/daemon/settings/program.h"
#include "lockstep/service.h"

namespace shell {

class ServiceProgram final : public Program {
 public:
  // `name` is the executable's. Requires: service::validate() accepts what `make_service` returns.
  ServiceProgram(std::string name, const std::string& service, std::uint32_t version, lockstep::ServiceFactory make_service);

  std::string usage() const override;
  std::string version_text() const override;
  Parsed<Member> make_member(const Settings& settings, const Host& host, bool is_replay) const override;

 private:
  const std::uint32_t version_;
  const lockstep::ServiceFactory make_service_;
};

}  // namespace shell
