// apps/daemon/service_program.h: a user's service as a program on the daemon shell.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "apps/settings/program.h"
#include "lockstep/service.h"

namespace shell::inline lockstep_internal {

class HandlerMonitor;

class ServiceProgram final : public Program {
 public:
  // `name` is the executable's. Requires: service::validate() accepts what `make_service` returns.
  ServiceProgram(std::string name, const std::string& service, std::uint32_t version, lockstep::ServiceFactory make_service,
                 bool has_authenticator = false);

  // `invalid` says what the service's author must change. Call it at most once, before any settings are parsed.
  base::Status add_own_flags(const lockstep::Flags& flags);

  // Members run their handlers under it. Without one, a crash in a handler is like any other.
  void use_monitor(std::shared_ptr<HandlerMonitor> monitor);

  std::string usage() const override;
  std::string first_call(const std::string& endpoint) const override;
  std::string version_text() const override;
  base::Result<std::string> check_data(const Settings& settings, const std::string& directory) const override;
  Parsed<Member> make_member(const Settings& settings, const Host& host, bool is_replay) const override;
  std::shared_ptr<io::Redaction> make_redaction() const override;
  void on_stopped() const override;

 private:
  Parsed<bool> check_service(const Settings& settings) const;

  const std::uint32_t version_;
  const bool has_authenticator_;
  const lockstep::ServiceFactory make_service_;
  lockstep::Flags own_flags_;
  std::shared_ptr<HandlerMonitor> monitor_;
  std::string libraries_;
  // Other threads may read the variables from the first start on, and a process never changes its settings.
  mutable bool are_variables_set_ = false;
};

}  // namespace shell
