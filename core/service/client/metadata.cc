#include "core/service/client/metadata.h"

#include <algorithm>
#include <string_view>

namespace service::inline lockstep_internal {

void set_item(ClientMetadata& metadata, std::string name, std::string value) {
  std::erase_if(metadata, [&name](const auto& item) { return item.first == name; });
  metadata.emplace_back(std::move(name), std::move(value));
}

// Checks the rules for "Custom-Metadata" in the specification of gRPC over HTTP/2.
std::string check_metadata(const ClientMetadata& metadata) {
  constexpr std::size_t kValueBytesMax = 16U << 10U;
  for (const auto& [name, value] : metadata) {
    const std::string subject = "the metadata \"" + name + "\" ";
    if (name.empty() || name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") != std::string::npos) {
      return subject + "needs a name of lower-case letters, digits and `-`";
    }
    if (name.starts_with("grpc-") || name.starts_with("lockstep-")) return subject + "has a reserved prefix; choose another name";
    const bool is_printable = std::all_of(value.begin(), value.end(), [](char c) { return c >= ' ' && c <= '~'; });
    if (!is_printable || value.starts_with(' ') || value.ends_with(' ') || value.size() > kValueBytesMax) {
      return subject + "needs a value of up to 16 KiB of printable ASCII; remove any newline or space at its ends";
    }
  }
  return {};
}

}  // namespace service
