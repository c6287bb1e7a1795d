#include "core/node/gateway/json_form.h"

#include <cstddef>

#include "core/api/nesting.h"

namespace node::inline lockstep_internal {

using google::protobuf::Descriptor;

std::string too_deep_for_json() {
  return "it nests more than " + std::to_string(lockstep::detail::kMessageDepthMax) + " messages, or more than " +
         std::to_string(lockstep::detail::kAnyDepthMax) + " of the type Any";
}

const Descriptor* type_in_any(std::string_view url) {
  const std::size_t slash = url.rfind('/');
  if (slash == std::string_view::npos) return nullptr;
  const Descriptor* const type =
      google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(std::string(url.substr(slash + 1)));
  return type != nullptr && type->map_key() == nullptr ? type : nullptr;  // the entry of a map is no message of its own
}

}  // namespace node
