#include "core/base/utf8.h"

#include <doctest/doctest.h>

namespace base {
namespace {

TEST_CASE("the length of the first character is 0 unless it is valid and complete") {
  CHECK_EQ(utf8_length(""), 0);
  CHECK_EQ(utf8_length("ab"), 1);
  CHECK_EQ(utf8_length("\xc3\xa9!"), 2);
  CHECK_EQ(utf8_length("\xf0\x9f\x98\x80"), 4);
  CHECK_EQ(utf8_length("\xf0\x9f\x98"), 0);
  CHECK_EQ(utf8_length("\xed\xa0\x80"), 0);
}

TEST_CASE("each invalid byte becomes one replacement character") {
  CHECK_EQ(to_valid_utf8("caf\xc3\xa9"), "caf\xc3\xa9");
  CHECK_EQ(to_valid_utf8("caf\xe9!"), "caf\xef\xbf\xbd!");
  CHECK_EQ(to_valid_utf8("\xe2\x82"), "\xef\xbf\xbd\xef\xbf\xbd");
}

}  // namespace
}  // namespace base
