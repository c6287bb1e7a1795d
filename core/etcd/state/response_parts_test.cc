#include "core/etcd/state/response_parts.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "core/base/text.h"

namespace etcd {
namespace {

TEST_CASE("gaps are filled from the inside, and lengths count what was filled") {
  ResponseParts parts;
  parts.out() += "a";
  const ResponseParts::Gap outer = parts.leave_gap();
  parts.out() += "bc";
  const ResponseParts::Gap inner = parts.leave_gap();
  parts.out() += "def";
  CHECK_EQ(parts.size_behind(inner), 3);
  parts.fill(inner, "<3>");
  parts.out() += "g";
  CHECK_EQ(parts.size_behind(outer), 9);
  parts.fill(outer, "<9>");
  CHECK_EQ(parts.size(), 13);
  const std::vector<std::string> all = parts.take();
  CHECK_EQ(all.size(), 1);
  CHECK_EQ(base::joined(all, ""), "a<9>bc<3>defg");
  CHECK_EQ(parts.size(), 0);
  CHECK(parts.take().empty());
}

TEST_CASE("very many small messages, within others or not, become few parts") {
  ResponseParts parts;
  std::string expected;
  const ResponseParts::Gap outer = parts.leave_gap();
  for (int i = 0; i < 100; ++i) {
    const ResponseParts::Gap group = parts.leave_gap();
    std::string inner;
    for (int j = 0; j < 100; ++j) {
      const ResponseParts::Gap one = parts.leave_gap();
      parts.out() += std::to_string(j);
      parts.fill(one, "<");
      inner += "<" + std::to_string(j);
    }
    CHECK_EQ(parts.size_behind(group), inner.size());
    parts.fill(group, "[");
    expected += "[" + inner;
  }
  CHECK_EQ(parts.size_behind(outer), expected.size());
  parts.fill(outer, "{");
  CHECK_EQ(parts.size(), expected.size() + 1);
  const std::vector<std::string> all = parts.take();
  CHECK_LT(all.size(), 10);
  CHECK(base::joined(all, "") == "{" + expected);
}

TEST_CASE("what is large stays where it was written") {
  ResponseParts parts;
  std::string expected;
  for (char c = 'a'; c < 'e'; ++c) {
    parts.out().append(Limits().response_part_bytes, c);
    expected.append(Limits().response_part_bytes, c);
  }
  const char* const last = parts.out().data();
  parts.out() += "end";
  expected += "end";
  CHECK_EQ(parts.size(), expected.size());
  CHECK_NE(last, nullptr);
  const std::vector<std::string> all = parts.take();
  CHECK_EQ(all.size(), 4);  // the end is small, and joins the one before
  CHECK(base::joined(all, "") == expected);
}

}  // namespace
}  // namespace etcd
