// storage/bbolt/test_walk.h: an independent bbolt reader that fails a test if a file violates the format.
#pragma once

#include <doctest/doctest.h>

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "storage/bbolt/page.h"

namespace bbolt::testing {

using Records = std::map<std::string, std::string>;
using Buckets = std::map<std::string, Records>;

// Tracks the visited pages, since each page must belong to exactly one tree.
class Walk {
 public:
  explicit Walk(std::string_view file) : file_(file) {}

  Buckets read() {
    const std::optional<Meta> meta = parse_meta(file_.substr(kHeaderBytes));
    const std::optional<Meta> second = parse_meta(file_.substr(kPageBytes + kHeaderBytes));
    REQUIRE(meta.has_value());
    REQUIRE(second.has_value());
    CHECK(meta->transaction == second->transaction + 1);
    CHECK(meta->page_count * kPageBytes == file_.size());
    seen_.assign(meta->page_count, false);
    seen_[0] = seen_[1] = true;
    Buckets out;
    walk(meta->root, "", nullptr, [&](std::uint32_t flags, std::string_view name, std::string_view value) {
      REQUIRE(flags == kBucketFlag);
      Records& records = out[std::string(name)];
      walk(parse_bucket_header(value).root, "", nullptr, [&](std::uint32_t none, std::string_view key, std::string_view record) {
        REQUIRE(none == 0);
        REQUIRE(records.emplace(key, record).second);
      });
    });
    for (const bool is_seen : seen_) CHECK(is_seen);
    return out;
  }

 private:
  // The page's keys must be in [from, to). Null means unbounded.
  template <typename Visit>
  void walk(std::uint64_t number, const std::string& from, const std::string* to, const Visit& visit) {
    REQUIRE(number < seen_.size());
    const std::string_view page = file_.substr(number * kPageBytes);
    const PageHeader header = parse_page_header(page);
    REQUIRE(header.number == number);
    for (std::uint64_t i = 0; i <= header.overflow; ++i) {
      REQUIRE_FALSE(seen_[number + i]);
      seen_[number + i] = true;
    }
    const std::string_view whole = page.substr(0, (header.overflow + 1) * kPageBytes);
    std::string last = from;
    bool is_first = true;
    const auto check_order = [&](std::string_view key) {
      REQUIRE((is_first ? last.compare(key) <= 0 : last.compare(key) < 0));
      if (to != nullptr) REQUIRE(key.compare(*to) < 0);
      is_first = false;
      last = key;
    };
    if (header.kind == static_cast<std::uint16_t>(PageKind::leaf)) {
      for (std::size_t i = 0; i < header.count; ++i) {
        const std::size_t at = kHeaderBytes + i * kElementBytes;
        const LeafElement element = parse_leaf_element(whole.substr(at));
        REQUIRE(at + element.position + element.key_bytes + element.value_bytes <= whole.size());
        const std::string_view key = whole.substr(at + element.position, element.key_bytes);
        check_order(key);
        visit(element.flags, key, whole.substr(at + element.position + element.key_bytes, element.value_bytes));
      }
      return;
    }
    REQUIRE(header.kind == static_cast<std::uint16_t>(PageKind::branch));
    std::vector<std::pair<std::string, std::uint64_t>> children;
    for (std::size_t i = 0; i < header.count; ++i) {
      const std::size_t at = kHeaderBytes + i * kElementBytes;
      const BranchElement element = parse_branch_element(whole.substr(at));
      children.emplace_back(whole.substr(at + element.position, element.key_bytes), element.child);
      check_order(children.back().first);
    }
    for (std::size_t i = 0; i < children.size(); ++i) {
      walk(children[i].second, children[i].first, i + 1 < children.size() ? &children[i + 1].first : to, visit);
    }
  }

  const std::string_view file_;
  std::vector<bool> seen_;
};

}  // namespace bbolt::testing
