#include "apps/lockstep/snapshot/fetch.h"

#include <doctest/doctest.h>

#include <string>

namespace lockstep {

namespace {

std::string with_checksum(const std::string& data) {
  node::Sha256 sum;
  sum.add(data);
  return data + sum.value();
}

// Feeds the bytes in pieces of the given size.
base::Status check_in_pieces(std::string_view bytes, std::size_t piece) {
  SnapshotChecksum checksum;
  for (; !bytes.empty(); bytes.remove_prefix(std::min(piece, bytes.size()))) checksum.add(bytes.substr(0, piece));
  return checksum.check();
}

}  // namespace

TEST_CASE("a snapshot's checksum is verified for any piece size") {
  const std::string snapshot = with_checksum(std::string(4096, 'a') + std::string(4096, 'b'));
  for (const std::size_t piece : {1U, 7U, 31U, 32U, 33U, 4096U, 100'000U}) {
    CAPTURE(piece);
    CHECK(check_in_pieces(snapshot, piece).has_value());
  }
}

TEST_CASE("a snapshot that is cut short or changed is refused") {
  std::string snapshot = with_checksum(std::string(8192, 'a'));
  const base::Status cut = check_in_pieces(std::string_view(snapshot).substr(0, 8192), 1000);
  REQUIRE_FALSE(cut.has_value());
  CHECK(cut.error().detail == "sha256 checksum not found [bytes: 8192]");
  snapshot[5000] = 'x';
  const base::Status changed = check_in_pieces(snapshot, 1000);
  REQUIRE_FALSE(changed.has_value());
  CHECK(changed.error().detail.starts_with("expected sha256 ["));
  CHECK_FALSE(SnapshotChecksum().check().has_value());
}

}  // namespace lockstep
