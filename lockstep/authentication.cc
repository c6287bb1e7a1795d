#include "lockstep/authentication.h"

#include "core/base/text.h"

namespace lockstep {

std::string_view Metadata::bearer_token() const {
  constexpr std::string_view kScheme = "bearer ";  // in any letter case (RFC 9110 §11.1)
  const std::string_view value = get("authorization").value_or("");
  if (base::lower(value.substr(0, kScheme.size())) == kScheme) return base::trimmed(value.substr(kScheme.size()));
  return get("token").value_or("");
}

}  // namespace lockstep
