// apps/lib/hosting/daemon/service_program.h: a user's service as a hosting::Program.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "apps/lib/hosting/settings/program.h"
#include "io/world.h"
#include "lockstep/service.h"

namespace service::inline lockstep_internal {
struct Options;
}

namespace hosting::inline lockstep_internal {

class HandlerNotes;

// Returns one object of the service, or what its author must change.
base::Result<std::unique_ptr<lockstep::Service>> make_valid_service(const lockstep::ServiceFactory& make_service);

class ServiceProgram final : public Program {
 public:
  // `name` is the executable's. Requires: service::validate() accepts what `make_service` returns.
  ServiceProgram(std::string name, const std::string& service, std::uint32_t version, lockstep::ServiceFactory make_service,
                 bool has_authenticator = false);

  // `invalid` says what the service's author must change. Call it at most once, before any settings are parsed.
  base::Status add_own_flags(const lockstep::Flags& flags);

  // Members run their handlers under it. Without one, a crash in a handler is like any other.
  void use_monitor(std::shared_ptr<HandlerNotes> monitor);
  // The member runs inside another program, so by default it has no client port. `connect` is called for each of its starts. Call this
  // before any settings are parsed.
  using Connect = std::function<void(const io::World& world, service::Options& options)>;
  void embed(Connect connect);

  std::string usage() const override;
  std::string first_call(const std::string& endpoint) const override;
  std::string version_text() const override;
  bool try_founding(const std::filesystem::path& data_directory) const override;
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
  std::shared_ptr<HandlerNotes> monitor_;
  Connect connect_;  // empty in a daemon
  std::string libraries_;
  // Other threads may read the variables from the first start on, and a process never changes its settings.
  mutable bool are_variables_set_ = false;
};

}  // namespace hosting
