#include "core/etcd/auth/passwords.h"

#include <doctest/doctest.h>

#include <string>

#include "core/etcd/errors.h"

namespace etcd {
namespace {

constexpr unsigned kQuickCost = 4;

struct StoredPassword {
  std::string password, hash;
};

// Made by golang.org/x/crypto/bcrypt 0.52.0, with which etcd 3.7.1 is built.
const StoredPassword kOfEtcd[] = {
    {"", "$2a$04$u0hnRe8FPwcOvqwS5E6LW.EIpc37fTA5o0rs4v6Rqg1DoypKiNiVO"},
    {"secret", "$2a$04$0b6QI4cTOgbI4n1s6UPwwuk4g6VmmkYsfhzqUtH5nBZB6A80wfufC"},
    {"Gr\xc3\xbc\xc3\x9f\x65", "$2a$04$Y6FPYQcOOzpXxUBr0jZTHu1/ZIpo.Fta1hA4eZP2Qk7BRzxvhygoy"},
    {"\xff\xa3", "$2a$04$17Wn4C.VTpOv8oCIwlTFIO.f1rtWeosXfU4g5cMWE3Dq5tO9OtZbe"},
    {"\xff\xff\xa3", "$2a$04$438xzyEhYBmtOZ.yVt0CfetpDQBjRLWOOGVXJ679echyOTCxL.Gbi"},  // libcrypt's own "$2a$" differs
    {"123456789012345678901234567890123456789012345678901234567890123456789012",
     "$2a$04$jpIgFae73dx7u4M.hW07B.gKWxV1nel892zJXVIci1JczcbMscjt6"},
};

}  // namespace

TEST_CASE("hashes stored by etcd are accepted") {
  for (const StoredPassword& each : kOfEtcd) {
    CAPTURE(each.password);
    CHECK(is_password(each.password, each.hash));
    CHECK_FALSE(is_password("x" + each.password.substr(0, 71), each.hash));
  }
}

TEST_CASE("a hash has etcd's form, its cost and its salt") {
  CHECK_EQ(hash_password("secret", 5, std::string(16, '\0')).substr(0, 29), "$2a$05$......................");
  CHECK_EQ(hash_password("secret", 10, "0123456789abcdef").substr(0, 29), "$2a$10$KBCwKxOzLha2MUDgW0PjXe");
  const std::string hash = hash_password("secret", kQuickCost, "0123456789abcdef");
  CHECK_EQ(hash.size(), 60);
  CHECK_EQ(hash, hash_password("secret", kQuickCost, "0123456789abcdef"));
  CHECK_NE(hash, hash_password("secret", kQuickCost, "0123456789abcdeF"));
  CHECK(is_password("secret", hash));
  CHECK_FALSE(is_password("Secret", hash));
  CHECK_FALSE(is_password("", hash));
}

TEST_CASE("the bcrypt prefixes of other tools are accepted") {
  std::string hash = hash_password("secret", kQuickCost, "0123456789abcdef");
  for (const char minor : {'a', 'b', 'y'}) {
    hash[2] = minor;
    CHECK(is_password("secret", hash));
  }
  hash[2] = 'x';  // marks hashes made with the old bug
  CHECK_FALSE(is_password("secret", hash));
}

TEST_CASE("a malformed hash matches no password") {
  const std::string good = hash_password("secret", kQuickCost, "0123456789abcdef");
  for (std::size_t size = 0; size < good.size(); ++size) CHECK_FALSE(is_password("secret", good.substr(0, size)));
  for (std::size_t i = 0; i < good.size(); ++i) {
    if (i == 2 || i == 28) continue;  // the version letter, and the salt character with unused bits
    for (const char wrong : {'\0', '*', ':', '\xff', '$'}) {
      if (good[i] == wrong) continue;
      std::string damaged = good;
      damaged[i] = wrong;
      CAPTURE(damaged);
      CHECK_FALSE(is_password("secret", damaged));
    }
  }
  const std::string others[] = {"*0",
                                "*1",
                                "*",
                                "secret",
                                good + "a",
                                "$2a$03$" + good.substr(7),
                                "$2a$32$" + good.substr(7),
                                "$6$saltsalt$" + std::string(48, 'a'),
                                "$1$abc$" + std::string(53, 'a')};
  for (const std::string& other : others) {
    CAPTURE(other);
    CHECK_FALSE(is_password("secret", other));
    CHECK_FALSE(is_password("", other));
  }
}

TEST_CASE("a password is refused if bcrypt would not see all of it") {
  CHECK_FALSE(refused_password(""));
  CHECK_FALSE(refused_password(std::string(72, 'x')));
  CHECK(refused_password(std::string(73, 'x')) == ErrorId::password_too_long);
  CHECK(refused_password(std::string("a\0b", 3)) == ErrorId::password_with_nul);
}

TEST_CASE("at login a long password is truncated as in etcd, and one with a NUL never matches") {
  const std::string longest(72, 'x');
  const std::string hash = hash_password(longest, kQuickCost, "0123456789abcdef");
  CHECK(is_password(longest + "more", hash));
  CHECK(is_password(longest + std::string(1000, 'y'), hash));
  CHECK_FALSE(is_password(longest + std::string(1, '\0'), hash));
  const std::string of_a = hash_password("a", kQuickCost, "0123456789abcdef");
  CHECK_FALSE(is_password(std::string("a\0b", 3), of_a));
  CHECK_FALSE(is_password(std::string("a\0", 2), of_a));
}

}  // namespace etcd
