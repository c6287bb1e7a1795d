#include "core/etcd/tracing/key_groups.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

namespace etcd {

TEST_CASE("a key belongs to the groups that its separators name") {
  struct Case {
    std::string key;
    GroupNames groups;
  };
  const Case cases[] = {
      {"/registry/pods/default/a", {"/registry/", "/registry/pods/", "/registry/pods/default/"}},
      {"/registry/a.b:c", {"/registry/"}},
      {"/a/b/c/d/e/f", {"/a/", "/a/b/", "/a/b/c/"}},
      {"user:17:name", {"user:", "user:17:"}},
      {"a.b/c", {"a."}},
      {"greeting", {}},
      {"/greeting", {}},
      {":", {}},
      {"", {}},
      {std::string(300, 'x') + "/", {}},
  };
  for (const Case& c : cases) {
    CAPTURE(c.key);
    CHECK(groups_of(c.key) == c.groups);
  }
}

TEST_CASE("a group ends after all keys with its prefix") {
  CHECK_EQ(end_of_group("/a/"), "/a0");
  CHECK_EQ(end_of_group("a\xff"), "b");
  CHECK_EQ(end_of_group("\xff"), std::string(1, '\0'));
  CHECK_EQ(end_of_group(""), std::string(1, '\0'));
}

}  // namespace etcd
