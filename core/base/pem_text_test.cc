// Certificate and key files in the forms that editors save them.
#include "core/base/pem_text.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

namespace base {

using namespace std::string_view_literals;

TEST_CASE("UTF-16 files are read in both byte orders") {
  CHECK_EQ(pem_lines("\xFF\xFE"
                     "a\0\r\0\n\0b\0"sv),
           "a\nb\n");
  CHECK_EQ(pem_lines("\xFE\xFF"
                     "\0a\0\n\0b"sv),
           "a\nb\n");
}

TEST_CASE("a file that is truncated inside a character is read up to that character") {
  CHECK_EQ(pem_lines("\xFF\xFE"
                     "a\0b"sv),
           "a\n");
}

}  // namespace base
