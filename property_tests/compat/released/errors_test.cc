// The uses of etcd::ErrorId that the releases allowed. It was an enumeration up to bbeee1ff, and a class in d22e892d.
#include "core/etcd/errors.h"

#include <doctest/doctest.h>

#include <cstdint>
#include <set>
#include <type_traits>
#include <unordered_set>

using etcd::ErrorId;

TEST_CASE("an ErrorId has a default value") {
  ErrorId error;
  error = ErrorId::auth_failed;
  CHECK(error != ErrorId{});
  CHECK(ErrorId{} == ErrorId::empty_key);
}

TEST_CASE("an ErrorId converts to and from the number of its enumerator") {
  static_assert(static_cast<int>(ErrorId::invalid_auth_token) == 40);
  static_assert(static_cast<std::uint8_t>(ErrorId::verify_only_key) == 69);
  static_assert(static_cast<ErrorId>(34) == ErrorId::auth_failed);
  static_assert(!std::is_convertible_v<ErrorId, int> && !std::is_convertible_v<int, ErrorId>);
  for (std::size_t number = 0; number < etcd::kErrorCount; ++number) {
    CHECK(static_cast<std::size_t>(static_cast<ErrorId>(number)) == number);
  }
}

TEST_CASE("an ErrorId is a key of containers, in the order of the enumerators") {
  const std::set<ErrorId> sorted{ErrorId::no_leader, ErrorId::compacted, ErrorId::auth_failed};
  CHECK(*sorted.begin() == ErrorId::compacted);
  CHECK(*sorted.rbegin() == ErrorId::no_leader);
  const std::unordered_set<ErrorId> hashed(sorted.begin(), sorted.end());
  CHECK(hashed.contains(ErrorId::auth_failed));
}

TEST_CASE("node::ErrorId is the same type, and selects a case of a switch") {
  static_assert(std::is_same_v<node::ErrorId, ErrorId>);
  switch (const ErrorId error = ErrorId::user_not_found; error) {
    case node::ErrorId::user_not_found: CHECK(etcd::to_status(error).message == "etcdserver: user name not found"); break;
    default: FAIL("the switch took another case");
  }
}

TEST_CASE("an ErrorId has a code and a text, and holds an application's own error") {
  constexpr etcd::WireError kLocked{rpc::StatusCode::permission_denied, "the account is locked"};
  const ErrorId error = kLocked;
  const auto [code, text] = etcd::wire_error(error);
  CHECK(code == error.code);
  CHECK(etcd::to_status(error).message == "the account is locked");
  CHECK(ErrorId::no_leader.code == rpc::StatusCode::unavailable);
  CHECK(etcd::all_errors()[34] == ErrorId::auth_failed);
}
