// sim/service/model/line.h: the lines of a plan for a service's clients (docs/formats/trace.md).
//
//   work 2000ms #8812         the action "work", whose random choices follow from 8812; its calls time out after 2000 ms
//   Put 2000ms body: "a"      one call, with its request in protobuf text
//   $noop 2000ms              a write that changes nothing
//
// Calls retry in a session, like lockstep::Client. After `2000ms @m2` they are a stock gRPC client's: one attempt at this member.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "sim/service/model/call.h"
#include "sim/service/model/workload.h"

namespace sim::service::inline lockstep_internal {

inline constexpr std::string_view kNoopLine = "$noop";

struct Line {
  const lockstep::detail::Action* action = nullptr;
  // The timeout and the member of all calls. Without an action it is the whole call, and a no-op has no method.
  Call call;
  std::uint64_t seed = 0;
  std::vector<std::uint64_t> choices = {};  // the first random numbers, which a property test can shrink

  bool is_noop() const { return action == nullptr && call.method == nullptr; }
};

std::string to_text(const Line& line);
// Whether the second word is a timeout such as `2000ms`. No other kind of client has such a line, so the first word may be any name.
bool is_workload_line(const std::string& text);
// The result points into `workload`. A shrunk plan may have fewer members than the line expects, so the member's number wraps around.
// nullopt: the line belongs to another kind of client.
base::Result<std::optional<Line>> parse_line(const Workload& workload, std::uint32_t member_count, const std::string& text);

}  // namespace sim::service
