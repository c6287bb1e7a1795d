// apps/lib/client/call_check.h: finds the errors of a call that need no member, for lockstep::Client and lockstep::Member.
#pragma once

#include <optional>
#include <string>

#include <google/protobuf/message.h>

#include "lockstep/result.h"

namespace client::inline lockstep_internal {

// Both have the prefix of the framework's errors.
lockstep::Error client_error(lockstep::Code code, const std::string& text);
lockstep::Error bad_use(const std::string& text);

// Whether the service `name` has such a method, with these types, and whether the request can be serialized.
std::optional<lockstep::Error> check_method(const std::string& name, const std::string& method_name,
                                            const google::protobuf::Message& request, const google::protobuf::Message& response,
                                            bool is_stream);

}  // namespace client
