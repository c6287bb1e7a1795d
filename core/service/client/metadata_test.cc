#include "core/service/client/metadata.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

namespace service::inline lockstep_internal {

TEST_CASE("a client refuses metadata that gRPC cannot carry, and never shows its value") {
  struct Case {
    std::string name;
    std::string value;
    std::string_view refusal;  // empty: it is accepted
  };
  const Case cases[] = {
      {"tenant-id_1.a", "a secret", ""},
      {"a", "", ""},
      {"a", std::string(16U << 10U, 's'), ""},
      {"a", "secret" + std::string(16U << 10U, 's'), "up to 16 KiB"},
      {"a", "secret\n", "printable ASCII"},
      {"a", " secret", "space at its ends"},
      {"a", "secret ", "space at its ends"},
      {"", "secret", "needs a name"},
      {"Tenant", "secret", "lower-case"},
      {"grpc-timeout", "secret", "reserved prefix"},
      {"lockstep-session", "secret", "reserved prefix"},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    const std::string wrong = check_metadata({{c.name, c.value}});
    CHECK_EQ(wrong.empty(), c.refusal.empty());
    CHECK_NE(wrong.find(c.refusal), std::string::npos);
    CHECK_EQ(wrong.find("secret"), std::string::npos);
  }
}

}  // namespace service
