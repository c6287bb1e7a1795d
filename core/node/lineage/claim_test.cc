#include "core/node/lineage/claim.h"

#include <doctest/doctest.h>

#include <array>
#include <string>

#include "core/base/hash.h"
#include "core/base/text.h"

namespace node {
namespace {

TEST_CASE("two claims exclude each other exactly when they show different histories") {
  constexpr std::uint64_t kBackup = 77;
  constexpr std::uint64_t kOtherBackup = 78;
  const LineageClaim restored{.origin = kBackup, .is_new = true};
  const LineageClaim empty{.origin = kEmptyOrigin, .is_new = true};
  struct Case {
    const char* name;
    LineageClaim first;
    LineageClaim second;
    const char* why;  // null: they may work together
  };
  const std::array cases = {
      Case{"the same lineage", {.id = 5, .knows_other = true}, {.id = 5, .knows_other = true}, nullptr},
      Case{"another lineage", {.id = 5}, {.id = 6}, "different histories"},
      Case{"a member that has not applied the lineage after an upgrade", {.knows_other = true}, {.id = 5, .knows_other = true}, nullptr},
      Case{"two empty founders", empty, empty, nullptr},
      Case{"two members of one restore", restored, restored, nullptr},
      Case{"a late member of a restore", restored, {.id = 5, .origin = kBackup}, nullptr},
      Case{"a late empty founder of a restored cluster", empty, {.id = 5, .origin = kBackup}, nullptr},
      Case{"a member that joins", {.is_new = true}, {.id = 5, .origin = kBackup}, nullptr},
      Case{"a member that is restored again", restored, {.id = 5, .origin = kBackup, .knows_other = true}, "has run before"},
      Case{"a member that is restored in a cluster without a lineage", restored, {.knows_other = true}, "has run before"},
      Case{"an emptied founder", empty, {.id = 5, .origin = kEmptyOrigin, .knows_other = true}, "has run before"},
      Case{"two backups", restored, {.origin = kOtherBackup, .is_new = true}, "other data"},
      Case{"a restored and an empty founder", restored, empty, "other data"},
      Case{"a restored founder of a cluster that began empty", restored, {.id = 5, .origin = kEmptyOrigin}, "other data"},
  };
  for (const Case& one : cases) {
    CAPTURE(std::string(one.name));
    for (const auto& why : {lineage_mismatch(one.first, one.second), lineage_mismatch(one.second, one.first)}) {
      CHECK_EQ(why.has_value(), one.why != nullptr);
      if (why && one.why != nullptr) CHECK_NE(why->find(one.why), std::string::npos);
    }
  }
}

TEST_CASE("a claim survives its encoding, and no changed bit gives another claim") {
  const LineageClaim claim{base::MemberId(0xabc), UINT64_MAX, kEmptyOrigin, false, true};
  const std::string text = encode_claim(claim);
  CHECK(text.starts_with("abc-ffffffffffffffff-1-2-"));
  CHECK(decode_claim(text) == claim);
  for (std::size_t bit = 0; bit < 8 * text.size(); ++bit) {
    std::string changed = text;
    changed[bit / 8] = static_cast<char>(changed[bit / 8] ^ (1 << (bit % 8)));
    CHECK_FALSE(decode_claim(changed).has_value());
  }
}

TEST_CASE("a claim may have the fields of a later release, but must have those of this one") {
  const auto with_checksum = [](const std::string& fields) { return fields + base::hex(base::hash64(fields)); };
  CHECK(decode_claim(with_checksum("1-2-3-5-later-")) == LineageClaim{base::MemberId(1), 2, 3, true, false});
  for (const char* const fields : {"", "1-2-3-", "1-2--4-", "1-2-x-4-", "1-2-3-10000000000000000-"}) {
    CHECK_FALSE(decode_claim(with_checksum(fields)).has_value());
  }
}

}  // namespace
}  // namespace node
