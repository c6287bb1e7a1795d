// sim/service/model/workload.h: a user's lockstep::Simulation after validation.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/service/state/observers.h"
#include "lockstep/simulation.h"
#include "sim/service/model/call.h"
#include "sim/service/model/execution.h"
#include "sim/service/model/rows.h"

namespace sim::service::inline lockstep_internal {

using Counts = std::map<std::string, std::uint64_t>;

// The calls of actions have this metadata. For a service with an authenticator, all others are an administrator's.
inline constexpr std::string_view kActionHeader = "x-lockstep-action";
inline constexpr std::string_view kAdministrator = "$administrator";
// service::Options::is_admin_peer for a service without an authenticator. The plan may put an operator on any client machine.
inline bool may_be_operator(std::string_view /*peer*/) { return true; }

// Its services never call their own delivery functions, and their authenticators accept the simulator's own clients.
class Workload : public lockstep::detail::Workload {
 public:
  // `invalid` says what the author must change.
  static base::Result<Workload> make(const lockstep::detail::Workload& given, ::service::HandlerWatch* watch = nullptr,
                                     SystemWatch system = nullptr);
  // It has no actions, fakes or checks. If there is a `previous` release, the service must be able to follow it.
  static base::Result<Workload> for_unit_test(const lockstep::ServiceFactory& make, const lockstep::ServiceFactory& previous,
                                              SystemWatch system);

  // If set, the reference calls it before each handler of the log, with the place that reports show, such as `12` or `12.2`.
  std::function<void(const std::string& place, const void* address)> before_handler;
  // The builds of one run's members that have the previous release, if that has handlers which were fixed since. Copies share it.
  std::shared_ptr<std::set<std::uint64_t>> unfixed_builds = std::make_shared<std::set<std::uint64_t>>();
  SystemWatch system_watch() const { return system_watch_; }

  // Sees every handler run, in the reference and in members. May be null.
  ::service::HandlerWatch* watch() const { return watch_; }

  // Calls point to its methods, and copies of the workload share it.
  const Definition& definition() const { return lockstep::detail::definition_of(*service_); }
  // Whether runs begin with any version that the service supports, and compare a restore with upgrades in turn. A service that declares
  // neither a migration nor an invariant may be from before oldest_version(), and may have deleted the code of its first versions.
  bool covers_all_versions() const { return !definition().migrations.empty() || !definition().invariants.empty(); }
  // Every coverage probe, with the count zero: the user's, and one for each method and outbox.
  Counts probes() const;
  // Lets the service's authenticator decide the call's caller, or its rejection. Before, `caller` is the name in the client's certificate.
  void authenticate(Call& call) const;

 private:
  explicit Workload(const lockstep::detail::Workload& given);

  std::shared_ptr<lockstep::Service> service_;
  ::service::HandlerWatch* watch_ = nullptr;
  SystemWatch system_watch_ = nullptr;
};

// The names of probes in a run's counts.
std::string probe_count(std::string_view name);
std::string delivery_count(const std::string& outbox);
std::string success_count(const lockstep::detail::Method& method);

}  // namespace sim::service
