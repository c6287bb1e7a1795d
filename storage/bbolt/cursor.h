// storage/bbolt/cursor.h: iterates over one B+tree of a bbolt file in key order.
//
// The file is untrusted. A cursor holds only one record and the keys on the path to it. It visits no more pages than the file has, so it
// terminates even if pages form a cycle.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "storage/bbolt/page.h"
#include "storage/bbolt/source.h"
#include "storage/bbolt/window.h"

namespace bbolt::inline lockstep_internal {

// The pages visited so far, for checking that no two trees share a page.
class PageSet {
 public:
  explicit PageSet(std::uint64_t page_count) : pages_(page_count) {}
  // Returns false if one of the pages was already in the set. Requires: they are below the page count.
  bool add(std::uint64_t first, std::uint64_t count);
  bool has(std::uint64_t page) const { return pages_[page]; }

 private:
  std::vector<bool> pages_;
};

// The page layout of a file, from its meta page.
struct Space {
  std::uint64_t page_bytes = kPageBytes;
  std::uint64_t page_count = 0;
  std::size_t value_bytes_max = 0;
};

struct Element {
  std::string_view key;
  std::string_view value;
  bool is_bucket = false;  // if so, Reader::records() interprets the value
};

class Cursor {
 public:
  // Iterates over the tree under `root`. `reached` may be null. `source` and `reached` must outlive the cursor.
  Cursor(Source& source, const Space& space, std::uint64_t root, PageSet* reached);
  // Iterates over an inline bucket, which is a single leaf without a page number.
  Cursor(std::string page, const Space& space);

  // Returns the next element, valid until the next call, or nullopt at the end. If the tree is malformed, returns a `damaged` error that
  // names the page; that error is final.
  base::Result<std::optional<Element>> next();

 private:
  struct Level {
    std::uint64_t page = 0;
    std::uint64_t begin = 0;  // in the file
    std::uint64_t end = 0;
    bool is_leaf = false;
    std::uint32_t count = 0;           // the number of elements
    std::uint32_t next = 0;            // the index of the next element
    std::uint64_t data = 0;            // the lowest valid offset of its key
    std::string first_key;             // all keys of the subtree are at least this
    std::optional<std::string> limit;  // all keys of the subtree are below this
  };

  base::Result<std::optional<Element>> advance();
  base::Status begin();
  base::Status enter(std::uint64_t page, std::string first_key, std::optional<std::string> limit);
  base::Status begin_page(Level level, const PageHeader& header);
  base::Status descend();
  base::Result<Element> read_element(Level& leaf);
  base::Result<BranchElement> read_branch(const Level& branch, std::uint32_t index, std::string& key);
  base::Result<std::string_view> read(const Level& level, std::uint64_t offset, std::size_t size);
  base::Status check_order(const Level& leaf, std::string_view key);
  std::unexpected<base::Error> damaged(const Level& level, const std::string& what) const;

  std::unique_ptr<MemorySource> inline_;  // null except for an inline bucket
  Space space_;
  std::uint64_t root_ = 0;
  PageSet* reached_ = nullptr;
  Window headers_;
  Window data_;
  std::vector<Level> levels_;  // from the root to the leaf
  bool has_begun_ = false;
  std::uint64_t pages_entered_ = 0;
  std::string last_key_;
  std::optional<base::Error> error_;
};

}  // namespace bbolt
