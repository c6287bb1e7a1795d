#include "core/base/varint.h"

#include <doctest/doctest.h>

#include <array>

TEST_CASE("a varint has the bytes of protobuf's encoding, and is read back") {
  struct Case {
    std::uint64_t value;
    std::string_view bytes;
  };
  constexpr Case cases[] = {
      {0, {"\0", 1}}, {127, "\x7f"}, {128, "\x80\x01"}, {300, "\xac\x02"}, {UINT64_MAX, "\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"}};
  for (const Case& c : cases) {
    CAPTURE(c.value);
    std::string appended;
    base::append_varint(appended, c.value);
    CHECK(appended == c.bytes);
    std::array<char, base::kVarintBytesMax> buffer{};
    CHECK(std::string_view(buffer.data(), base::put_varint(buffer.data(), c.value)) == c.bytes);
    appended += "rest";
    std::string_view in = appended;
    CHECK(base::take_varint(in) == c.value);
    CHECK(in == "rest");
  }
}

TEST_CASE("a varint that is cut off or longer than ten bytes is rejected") {
  for (std::string_view in : {"", "\x80", "\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"}) CHECK_FALSE(base::take_varint(in).has_value());
}
