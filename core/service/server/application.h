// core/service/server/application.h: makes a user's service the application of a node. The daemon and the simulator run this same code.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/node/server/application.h"
#include "core/service/batch_limits.h"
#include "core/service/state/build_check.h"
#include "core/service/state/observers.h"
#include "io/world.h"
#include "lockstep/service.h"

namespace service::inline lockstep_internal {

class ClusterListener;
class LocalPort;

struct Options {
  node::Config config;
  node::Tuning tuning = default_tuning();
  std::vector<std::string> admins;  // see callers.h
  // Whether a client with this address has come through the administration socket. The simulated network has no Unix sockets, so there it
  // selects the machines of operators. Empty: no client has.
  std::function<bool(std::string_view peer)> is_admin_peer = {};
  SkippedChecks skipped_checks = {};
  bool has_edits = false;    // see recovery/edit_service.h
  bool has_ui_rows = false;  // see ui/rows_endpoint.h
  Limits limits = {};

  lockstep::ServiceFactory make_service = {};        // for long reads, which call it on other threads
  std::shared_ptr<HandlerWatch> handler_watch = {};  // null: a crash leaves no record
  ChangeObserver on_change = {};
  bool checks_invariants = false;  // after each entry (state/invariants.h)
  std::string libraries = {};      // identifies the shared ones, because a fix of a crash may lie in one

  // These three are for a member inside another program (local/). The listener outlives the member.
  std::shared_ptr<LocalPort> local_port = {};
  ClusterListener* cluster_listener = nullptr;
  std::function<lockstep::detail::LongFunction(std::uint64_t id)> find_function = {};  // see request/methods.h

  // Returns a service's defaults, which have no quota unless the operator sets one.
  static node::Tuning default_tuning();
};

// Each start of a member needs a new `service`. Requires: validate() accepts the service (schema.h) and the options (core/node/config.h).
std::unique_ptr<node::Application> make_application(const io::World& world, std::unique_ptr<lockstep::Service> service, Options options);

}  // namespace service
