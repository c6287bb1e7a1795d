// sim/service/scenario/sizes.h: the settings of a service's members: those of every node (sim/node/sizes/sizes.h), and those of sessions, streams and outboxes.
#pragma once

#include <optional>
#include <string_view>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/service/server/application.h"
#include "io/sim/decisions.h"
#include "lockstep/definition.h"
#include "sim/plan/plan.h"

namespace sim::service::inline lockstep_internal {

inline constexpr std::string_view kStreamWindowSize = "stream_window_bytes";  // the window of the clients
inline constexpr std::string_view kOutboxInFlightSize = "outbox_in_flight_max";
inline constexpr std::string_view kOutboxFaultsSize = "outbox_fault_percent";
inline constexpr std::string_view kWrongBuildsSize = "wrong_build_percent";  // a share of the starts
inline constexpr std::string_view kOneWrongRowSize = "one_wrong_row";        // 1: a wrong index function differs for only one row
inline constexpr std::string_view kOldVersionSize = "old_build_version";     // see versions_of()

inline constexpr std::string_view kKeysSize = "idempotency_key_percent";   // a share of the writes
inline constexpr std::string_view kLocalCallsSize = "local_call_percent";  // a share of the calls and streams (call_relay.h)

struct Settings {
  bool has_fixes = false;                         // it runs the new release, although the previous one has the same version
  ::service::Options options;                     // that all members share
  std::optional<base::Duration> session_timeout;  // replaces the service's own
  std::optional<lockstep::KeyOptions> keys;       // likewise
  std::size_t idle_local_clients = 0;             // 0: the members have no relays
};

// Adds the service's size to plan.sizes, and adapts some of the node's if they are drawn already.
void draw_sizes(io::sim::Decisions& decisions, Plan& plan);
// Adds the sizes of streams, outboxes and idempotency keys, if the service has any.
void draw_feature_sizes(io::sim::Decisions& decisions, const lockstep::detail::Definition& definition, Plan& plan);
// A setting that the plan does not name has its default. `invalid` if a size is unknown or out of range.
base::Result<Settings> settings_of(const Plan& plan);

// The service's own, unless the plan has others.
lockstep::KeyOptions key_options_of(const Plan& plan, const lockstep::detail::Definition& definition);

// If the plan has short idempotency keys, members may freeze for longer than those live.
void draw_long_freezes(io::sim::Decisions& decisions, Plan& plan);

}  // namespace sim::service
