// storage/bbolt/test_file.h: builds bbolt files for tests, with the layouts that bbolt itself produces.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "storage/bbolt/page.h"

namespace bbolt::testing::inline lockstep_internal {

struct Shape {
  std::size_t page_bytes = kPageBytes;
  std::size_t records_max = 4;   // the limit for a leaf
  std::size_t children_max = 3;  // the limit for a branch
  bool is_inline = false;        // store single-leaf buckets inline in the root tree
  bool has_freelist = false;
  std::uint64_t transaction = 8;
};

class TestFile {
 public:
  using Records = std::map<std::string, std::string>;
  explicit TestFile(Shape shape = {}) : shape_(shape) {}

  Records& operator[](const std::string& bucket) { return buckets_[bucket]; }

  std::string bytes() const {
    std::string file(kMetaCount * shape_.page_bytes, '\0');
    std::vector<Item> roots;
    for (const auto& [name, records] : buckets_) {
      std::vector<Item> items;
      for (const auto& [key, value] : records) items.push_back({key, value, 0});
      std::string header;
      const bool is_inline = shape_.is_inline && items.size() <= shape_.records_max;
      append(header, BucketHeader{is_inline ? 0 : add_tree(file, items), 0});
      if (is_inline) header += leaf(items, 0);
      roots.push_back({name, std::move(header), kBucketFlag});
    }
    Meta meta;
    meta.page_bytes = static_cast<std::uint32_t>(shape_.page_bytes);
    meta.root = add_tree(file, roots);
    if (shape_.has_freelist) {
      const std::uint64_t free_page = add_page(file, PageKind::leaf, 0, {});
      std::string number(8, '\0');
      for (std::size_t i = 0; i < number.size(); ++i) number[i] = static_cast<char>(free_page >> (8 * i));
      meta.freelist = add_page(file, PageKind::freelist, 1, number);
    }
    meta.page_count = file.size() / shape_.page_bytes;
    for (std::uint64_t page = 0; page < kMetaCount; ++page) {
      meta.transaction = shape_.transaction - page;
      std::string bytes;
      append(bytes, PageHeader{page, static_cast<std::uint16_t>(PageKind::meta), 0, 0});
      append(bytes, meta);
      file.replace(page * shape_.page_bytes, bytes.size(), bytes);
    }
    return file;
  }

 private:
  struct Item {
    std::string key;
    std::string value;
    std::uint32_t flags = 0;
    std::uint64_t child = 0;  // set in a branch
  };

  static std::string body_of_leaf(const std::vector<Item>& items) {
    std::string elements, data;
    for (std::size_t i = 0; i < items.size(); ++i) {
      const std::size_t position = (items.size() - i) * kElementBytes + data.size();
      append(elements, LeafElement{items[i].flags, static_cast<std::uint32_t>(position), static_cast<std::uint32_t>(items[i].key.size()),
                                   static_cast<std::uint32_t>(items[i].value.size())});
      data += items[i].key + items[i].value;
    }
    return elements + data;
  }
  static std::string leaf(const std::vector<Item>& items, std::uint64_t number) {
    std::string page;
    append(page, PageHeader{number, static_cast<std::uint16_t>(PageKind::leaf), static_cast<std::uint16_t>(items.size()), 0});
    return page + body_of_leaf(items);
  }

  std::uint64_t add_page(std::string& file, PageKind kind, std::size_t count, const std::string& body) const {
    const std::uint64_t number = file.size() / shape_.page_bytes;
    const std::size_t pages = (kHeaderBytes + body.size() + shape_.page_bytes - 1) / shape_.page_bytes;
    append(file,
           PageHeader{number, static_cast<std::uint16_t>(kind), static_cast<std::uint16_t>(count), static_cast<std::uint32_t>(pages - 1)});
    file += body;
    file.resize((number + pages) * shape_.page_bytes, '\0');
    return number;
  }

  // Leaves, then branches over them, until there is one root.
  std::uint64_t add_tree(std::string& file, const std::vector<Item>& items) const {
    std::vector<Item> level;
    for (std::size_t at = 0; at == 0 || at < items.size(); at += shape_.records_max) {
      const auto begin = items.begin() + static_cast<std::ptrdiff_t>(at);
      const std::vector<Item> part(begin, begin + static_cast<std::ptrdiff_t>(std::min(shape_.records_max, items.size() - at)));
      level.push_back({part.empty() ? "" : part.front().key, "", 0, add_page(file, PageKind::leaf, part.size(), body_of_leaf(part))});
    }
    while (level.size() > 1) {
      std::vector<Item> above;
      for (std::size_t at = 0; at < level.size(); at += shape_.children_max) {
        const std::size_t count = std::min(shape_.children_max, level.size() - at);
        std::string elements, keys;
        for (std::size_t i = at; i < at + count; ++i) {
          const std::size_t position = (at + count - i) * kElementBytes + keys.size();
          append(elements,
                 BranchElement{static_cast<std::uint32_t>(position), static_cast<std::uint32_t>(level[i].key.size()), level[i].child});
          keys += level[i].key;
        }
        above.push_back({level[at].key, "", 0, add_page(file, PageKind::branch, count, elements + keys)});
      }
      level = std::move(above);
    }
    return level.front().child;
  }

  Shape shape_;
  std::map<std::string, Records> buckets_;
};

}  // namespace bbolt::testing
