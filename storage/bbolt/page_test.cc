#include "storage/bbolt/page.h"

#include <doctest/doctest.h>

#include <string>

TEST_SUITE("bbolt page") {
  TEST_CASE("a meta is what bbolt writes") {
    bbolt::Meta meta;
    meta.root = 4;
    meta.page_count = 5;
    meta.transaction = 15;
    std::string bytes;
    bbolt::append(bytes, meta);
    REQUIRE(bytes.size() == bbolt::kMetaBytes);
    const std::string_view front("\xed\xda\x0c\xed\x02\0\0\0\0\x10\0\0\0\0\0\0\x04\0\0\0\0\0\0\0", 24);
    CHECK(std::string_view(bytes).substr(0, front.size()) == front);

    const std::optional<bbolt::Meta> parsed = bbolt::parse_meta(bytes);
    REQUIRE(parsed.has_value());
    CHECK(parsed->root == 4);
    CHECK(parsed->freelist == bbolt::kNoFreelist);
    CHECK(parsed->page_count == 5);
    CHECK(parsed->transaction == 15);
  }

  TEST_CASE("a meta page with any bit changed is invalid") {
    std::string bytes;
    bbolt::append(bytes, bbolt::Meta{});
    for (std::size_t i = 0; i < bytes.size(); ++i) {
      CAPTURE(i);
      std::string changed = bytes;
      changed[i] = static_cast<char>(changed[i] ^ 1);
      CHECK_FALSE(bbolt::parse_meta(changed).has_value());
    }
  }

  TEST_CASE("headers and elements are read as they were written") {
    std::string bytes;
    bbolt::append(bytes, bbolt::PageHeader{7, static_cast<std::uint16_t>(bbolt::PageKind::leaf), 300, 2});
    const bbolt::PageHeader header = bbolt::parse_page_header(bytes);
    CHECK(bytes.size() == bbolt::kHeaderBytes);
    CHECK(header.number == 7);
    CHECK(header.kind == 2);
    CHECK(header.count == 300);
    CHECK(header.overflow == 2);

    bytes.clear();
    bbolt::append(bytes, bbolt::LeafElement{bbolt::kBucketFlag, 16, 3, 70'000});
    const bbolt::LeafElement leaf = bbolt::parse_leaf_element(bytes);
    CHECK(bytes.size() == bbolt::kElementBytes);
    CHECK(leaf.flags == bbolt::kBucketFlag);
    CHECK(leaf.position == 16);
    CHECK(leaf.key_bytes == 3);
    CHECK(leaf.value_bytes == 70'000);

    bytes.clear();
    bbolt::append(bytes, bbolt::BranchElement{32, 17, std::uint64_t{1} << 40U});
    const bbolt::BranchElement branch = bbolt::parse_branch_element(bytes);
    CHECK(bytes.size() == bbolt::kElementBytes);
    CHECK(branch.position == 32);
    CHECK(branch.key_bytes == 17);
    CHECK(branch.child == std::uint64_t{1} << 40U);

    bytes.clear();
    bbolt::append(bytes, bbolt::BucketHeader{9, 0});
    CHECK(bytes.size() == bbolt::kBucketBytes);
    CHECK(bbolt::parse_bucket_header(bytes).root == 9);
  }
}
