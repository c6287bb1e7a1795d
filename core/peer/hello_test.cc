#include "core/peer/hello.h"

#include <doctest/doctest.h>

#include "core/rpc/metadata.h"

namespace peer {

TEST_CASE("a member advertises its addresses, and whether they use TLS") {
  Hello hello{.cluster = base::ClusterId(1), .from = base::MemberId(2), .to = base::MemberId(3)};
  hello.addresses = {{"a", 1}, {"::1", 2, io::Security::members}};
  rpc::Metadata metadata;
  for (const auto& [name, value] : metadata_of(hello)) REQUIRE(metadata.add(name, value));
  CHECK_EQ(*metadata.find("lockstep-addresses"), "a:1,https://[::1]:2");
  const base::Result<Hello> read = read_hello(metadata);
  REQUIRE(read.has_value());
  CHECK(read->addresses == hello.addresses);
}

}  // namespace peer
