// storage/bbolt/writer.h: writes a bbolt file of any size sequentially, with only a few pages in memory.
//
// The first page holds the root of the bucket tree and the page count, so the caller passes over its buckets and records twice. The first
// pass only counts pages. Both passes must supply the same data.
//
//   page:  0 meta, 1 meta, leaf … leaf, branch, leaf … leaf, branch, branch of both, …, leaf of buckets
//
// A branch comes after its children, so that each page can be written as soon as it is full.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "storage/bbolt/page.h"

namespace bbolt::inline lockstep_internal {

struct FileShape {
  std::uint64_t root = 0;        // page of the tree of buckets
  std::uint64_t page_count = 0;  // the number of pages in the whole file

  std::uint64_t bytes() const { return page_count * kPageBytes; }
  friend bool operator==(const FileShape&, const FileShape&) = default;
};

// Receives finished pages.
class PageSink {
 public:
  // This sink only counts pages.
  PageSink() = default;
  // Appends pages to `out`, which the caller drains periodically.
  explicit PageSink(std::string& out) : out_(&out) {}

  bool is_counting() const { return out_ == nullptr; }
  std::uint64_t page_count() const { return page_count_; }
  // Adds a node of `bytes` bytes including the header, and returns its first page number. Sets the header's number and overflow, and pads
  // the last page with zeros. When counting, only `bytes` is used.
  std::uint64_t add(std::size_t bytes, const PageHeader& header, std::string_view elements, std::string_view data);

 private:
  std::string* out_ = nullptr;
  std::uint64_t page_count_ = 0;
};

// Writes one tree, from its first leaf to its root.
class TreeWriter {
 public:
  explicit TreeWriter(PageSink& sink) : sink_(sink) {}

  // When counting, only `value_bytes` is used, not `value`. Requires: keys ascend, and are neither empty nor too long.
  void add(std::uint32_t flags, std::string_view key, std::string_view value, std::size_t value_bytes);
  // Returns the root page. The writer can then start another tree.
  std::uint64_t finish();

 private:
  // The page that is being filled at one level.
  struct Node {
    std::string first_key;
    std::vector<LeafElement> elements;    // without positions; a branch's elements have no value
    std::vector<std::uint64_t> children;  // for a branch: the page of each element
    std::string data;                     // empty while counting
    std::size_t data_bytes = 0;

    std::size_t bytes() const { return kHeaderBytes + elements.size() * kElementBytes + data_bytes; }
  };

  void add_child(std::size_t level, std::string_view key, std::uint64_t child);
  void flush(std::size_t level);
  std::uint64_t write(const Node& node, bool is_leaf);

  PageSink& sink_;
  std::vector<Node> levels_;  // leaves first
  std::string last_key_;
};

class FileWriter {
 public:
  // Counts pages.
  FileWriter();
  // Writes the file that was counted, to `out`, which outlives it and may be emptied between calls.
  FileWriter(const FileShape& shape, std::string& out);
  FileWriter(const FileWriter&) = delete;
  FileWriter& operator=(const FileWriter&) = delete;

  // Requires: names ascend.
  void begin_bucket(std::string_view name);
  // Requires: keys ascend within their bucket; 0 < key.size() <= kKeyBytesMax; value.size() <= kValueBytesMax.
  void add(std::string_view key, std::string_view value);
  // Like add(), for the counting pass, when the caller knows a value's size without reading it.
  void count(std::string_view key, std::size_t value_bytes);
  void end_bucket();
  // Finishes the file. Requires: the writing pass supplied the same data as the counting pass.
  FileShape finish();

 private:
  PageSink sink_;
  FileShape shape_;  // as it was counted
  TreeWriter records_{sink_};
  TreeWriter buckets_{sink_};
  std::string bucket_;  // the open bucket, or empty
};

}  // namespace bbolt
