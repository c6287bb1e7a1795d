#include "core/base/utf8.h"

#include <doctest/doctest.h>

#include <string_view>

namespace base {
namespace {

using namespace std::string_view_literals;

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

TEST_CASE("the byte order mark selects the encoding of a file") {
  CHECK(decoded_text("\xff\xfez\0\xe9\0\xac\x20\x3d\xd8\x00\xde"sv) == "zé€😀");
  CHECK(decoded_text("\xfe\xff\0z\0\xe9\x20\xac\xd8\x3d\xde\x00"sv) == "zé€😀");
  CHECK(decoded_text("\xef\xbb\xbfzé") == "zé");
  CHECK(decoded_text("\xff\xfe") == "");
  CHECK(decoded_text("z\0\xe9\0"sv) == "z\0\xe9\0"sv);
}

TEST_CASE("UTF-16 with half a character is refused") {
  for (const std::string_view bytes : {"\xff\xfez\0y"sv, "\xff\xfez\0\x3d\xd8"sv, "\xff\xfe\x3d\xd8z\0"sv, "\xff\xfe\x00\xdez\0"sv})
    CHECK_FALSE(decoded_text(bytes).has_value());
}

}  // namespace
}  // namespace base
