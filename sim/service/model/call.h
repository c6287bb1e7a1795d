// sim/service/model/call.h: one call of a service's method, and its result.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <google/protobuf/message.h>

#include "core/base/time.h"
#include "core/service/client/metadata.h"
#include "lockstep/definition.h"

namespace sim::service::inline lockstep_internal {

struct Call {
  const lockstep::detail::Method* method = nullptr;
  std::shared_ptr<const google::protobuf::Message> request;
  std::string caller = {};  // lockstep::Read::caller
  base::Duration timeout{};
  // With a member (counted from 0), the client behaves as a stock gRPC client: it makes one attempt, without a session.
  std::optional<std::uint32_t> member = {};
  bool is_stale = false;
  ::service::ClientMetadata metadata = {};
  std::optional<lockstep::Code> rejection = {};  // by the service's authenticator
  // For a streaming method the call reads the next message of this stream, numbered within its action.
  std::uint32_t stream = 0;
  std::string key = {};   // the idempotency key of a write, if the service has keys
  bool is_local = false;  // it goes to the relay of `member`, or for a stream first to a relay (call_relay.h)
};

// A response, or the code of an error.
struct Answer {
  std::uint8_t code = 0;  // gRPC's
  std::string response;   // serialized
  friend auto operator<=>(const Answer&, const Answer&) = default;
};

// Returns null if the service has no such method.
const lockstep::detail::Method* find_method(const lockstep::detail::Definition& definition, std::string_view name);
// Returns null if the bytes are not a message of the prototype's type.
std::unique_ptr<google::protobuf::Message> parse_as(const google::protobuf::Message& prototype, std::string_view bytes);

// Returns a text such as `Put {body: "a"}`.
std::string call_text(const Call& call);
// Returns a text such as `{id: 7}` or `NOT_FOUND`.
std::string answer_text(const Call& call, const Answer& answer);

}  // namespace sim::service
