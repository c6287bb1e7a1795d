#include "core/node/backup/sha256.h"

#include <doctest/doctest.h>

namespace node {

TEST_CASE("SHA-256 of bytes in pieces is that of all of them") {  // FIPS 180-2, appendix B.1
  Sha256 sum;
  sum.add("a");
  CHECK(sum.value() != std::string(kChecksumBytes, '\0'));
  sum.add("bc");
  CHECK(sum.value() == std::string("\xba\x78\x16\xbf\x8f\x01\xcf\xea\x41\x41\x40\xde\x5d\xae\x22\x23"
                                   "\xb0\x03\x61\xa3\x96\x17\x7a\x9c\xb4\x10\xff\x61\xf2\x00\x15\xad",
                                   32));
}

}  // namespace node
