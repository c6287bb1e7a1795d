// sim/service/call.h: one call of a simulated client, and its line in a plan.
//
//   Put 2000ms body: "a"          through service::Client, which retries in a session
//   Put 2000ms @m2 body: "a"      as a stock gRPC client: one attempt at this member, without a session
//
// The request is in protobuf's text format.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <google/protobuf/message.h>

#include "core/base/result.h"
#include "core/base/time.h"
#include "lockstep/definition.h"

namespace sim::service {

struct Call {
  const lockstep::detail::Method* method = nullptr;
  base::Duration timeout{};
  std::optional<std::uint32_t> member;  // counted from 0
  std::shared_ptr<const google::protobuf::Message> request;
};

std::string call_line(std::string_view method, base::Duration timeout, std::string_view request,
                      std::optional<std::uint32_t> member = std::nullopt);
// The result points into `definition`. A shrunk plan may have fewer members than the line expects, so the member's number wraps around.
base::Result<Call> parse_call(const lockstep::detail::Definition& definition, std::uint32_t member_count, const std::string& line);

// Null if there is none.
const lockstep::detail::Method* find_method(const lockstep::detail::Definition& definition, std::string_view name);
// Null if the bytes are not a message of the prototype's type.
std::unique_ptr<google::protobuf::Message> parse_as(const google::protobuf::Message& prototype, std::string_view bytes);

}  // namespace sim::service
