// core/service/client/metadata.h: the metadata that a user's client sends with each call.
#pragma once

#include <string>
#include <utility>
#include <vector>

namespace service::inline lockstep_internal {

using ClientMetadata = std::vector<std::pair<std::string, std::string>>;

// Replaces an item of the same name.
void set_item(ClientMetadata& metadata, std::string name, std::string value);
// Returns what is wrong, or an empty string. It never shows a value, which may be a credential.
std::string check_metadata(const ClientMetadata& metadata);

}  // namespace service
