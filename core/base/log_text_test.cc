#include "core/base/log_text.h"

#include <doctest/doctest.h>

namespace base {

TEST_CASE("escaping keeps valid UTF-8 and marks each invalid byte") {
  CHECK_EQ(escaped_utf8("z\xC3\xBCrich \xF0\x9F\x94\x91 \"\\\n"), "z\xC3\xBCrich \xF0\x9F\x94\x91 \\\"\\\\\\u000a");
  CHECK_EQ(escaped_utf8("z\xFCrich"), "z\\u00fcrich");
  CHECK_EQ(escaped_utf8("\xED\xA0\x80 \xC0\xAF \xE2\x82", "?"), "??? ?? ??");
}

TEST_CASE("shortening never splits a character") {
  const std::string text = "a\xF0\x9F\x94\x91z";
  CHECK_EQ(shortened(text, 0), "…");
  for (std::size_t size = 1; size < 5; ++size) CHECK_EQ(shortened(text, size), "a…");
  CHECK_EQ(shortened(text, 5), "a\xF0\x9F\x94\x91…");
  CHECK_EQ(shortened(text, 6), text);
  CHECK_EQ(shortened("\x80\x80\x80", 2), "\x80\x80…");
}

TEST_CASE("sizes have decimal units") {
  CHECK_EQ(size_text(0), "0 B");
  CHECK_EQ(size_text(999), "999 B");
  CHECK_EQ(size_text(1250), "1.3 kB");
  CHECK_EQ(size_text(9960), "10 kB");
  CHECK_EQ(size_text(20480), "20 kB");
  CHECK_EQ(size_text(2147483648), "2.1 GB");
  CHECK_EQ(size_text(UINT64_MAX), "18 EB");
}

}  // namespace base
