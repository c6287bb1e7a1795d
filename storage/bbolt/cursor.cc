#include "storage/bbolt/cursor.h"

#include <utility>

#include "core/base/assert.h"
#include "core/base/format.h"

namespace bbolt::inline lockstep_internal {

namespace {

constexpr std::size_t kDepthMax = 64;  // each branch has at least two children, so no valid tree is this deep

bool is_kind(const PageHeader& header, PageKind kind) { return header.kind == static_cast<std::uint16_t>(kind); }

}  // namespace

bool PageSet::add(std::uint64_t first, std::uint64_t count) {
  bool is_new = true;
  for (std::uint64_t page = first; page < first + count; ++page) {
    is_new = is_new && !pages_[page];
    pages_[page] = true;
  }
  return is_new;
}

Cursor::Cursor(Source& source, const Space& space, std::uint64_t root, PageSet* reached)
    : space_(space), root_(root), reached_(reached), headers_(source), data_(source) {}

Cursor::Cursor(std::string page, const Space& space)
    : inline_(std::make_unique<MemorySource>(std::move(page))), space_(space), headers_(*inline_), data_(*inline_) {}

std::unexpected<base::Error> Cursor::damaged(const Level& level, const std::string& what) const {
  const std::string place = inline_ != nullptr ? "an inline bucket" : "page " + std::to_string(level.page);
  return base::fail(base::Code::damaged, place + " " + what);
}

base::Result<std::optional<Element>> Cursor::next() {
  if (error_) return base::fail(*error_);
  base::Result<std::optional<Element>> element = advance();
  if (!element) error_ = element.error();
  return element;
}

base::Result<std::optional<Element>> Cursor::advance() {
  if (!std::exchange(has_begun_, true)) {
    if (base::Status begun = begin(); !begun) return base::fail(begun.error());
  }
  while (!levels_.empty()) {
    Level& level = levels_.back();
    if (level.next == level.count) {
      levels_.pop_back();
    } else if (level.is_leaf) {
      base::Result<Element> element = read_element(level);
      if (!element) return base::fail(element.error());
      return std::optional<Element>(*element);
    } else if (base::Status descended = descend(); !descended) {
      return base::fail(descended.error());
    }
  }
  return std::optional<Element>();
}

// --- pages ----------------------------------------------------------------------------------------------

base::Status Cursor::begin() {
  if (inline_ == nullptr) return enter(root_, {}, std::nullopt);
  Level level;
  level.end = *inline_->size();
  if (level.end < kHeaderBytes) return damaged(level, "has no header");
  const base::Result<std::string_view> bytes = headers_.view(0, kHeaderBytes, level.end);
  if (!bytes) return base::fail(bytes.error());
  const PageHeader header = parse_page_header(*bytes);
  if (!is_kind(header, PageKind::leaf)) return damaged(level, "is not a leaf");
  return begin_page(std::move(level), header);
}

base::Status Cursor::enter(std::uint64_t page, std::string first_key, std::optional<std::string> limit) {
  Level level;
  level.page = page;
  level.first_key = std::move(first_key);
  level.limit = std::move(limit);
  if (page < kMetaCount || page >= space_.page_count) return damaged(level, "is referenced but does not exist");
  if (levels_.size() == kDepthMax) return damaged(level, "exceeds the maximum tree depth");
  level.begin = page * space_.page_bytes;
  level.end = level.begin + space_.page_bytes;
  const base::Result<std::string_view> bytes = headers_.view(level.begin, kHeaderBytes, level.end);
  if (!bytes) return base::fail(bytes.error());
  const PageHeader header = parse_page_header(*bytes);
  if (header.number != page) return damaged(level, "has the header of page " + std::to_string(header.number));
  if (header.overflow >= space_.page_count - page) return damaged(level, "extends past the end of the file");
  const std::uint64_t page_count = std::uint64_t{header.overflow} + 1;
  level.end = level.begin + page_count * space_.page_bytes;
  pages_entered_ += page_count;
  if (pages_entered_ > space_.page_count || (reached_ != nullptr && !reached_->add(page, page_count))) {
    return damaged(level, "is referenced more than once");
  }
  if (!is_kind(header, PageKind::leaf) && !is_kind(header, PageKind::branch)) {
    return damaged(level, "is neither branch nor leaf, but of kind " + std::to_string(header.kind));
  }
  if (is_kind(header, PageKind::branch) && header.count == 0) return damaged(level, "is a branch without children");
  return begin_page(std::move(level), header);
}

base::Status Cursor::begin_page(Level level, const PageHeader& header) {
  level.is_leaf = is_kind(header, PageKind::leaf);
  level.count = header.count;
  level.data = level.begin + kHeaderBytes + kElementBytes * std::uint64_t{header.count};
  if (level.data > level.end) return damaged(level, "is too small for its element count");
  levels_.push_back(std::move(level));
  return {};
}

base::Result<std::string_view> Cursor::read(const Level& level, std::uint64_t offset, std::size_t size) {
  if (headers_.has(offset, size)) return headers_.view(offset, size, level.end);
  return data_.view(offset, size, level.end);
}

// --- branches -------------------------------------------------------------------------------------------

base::Result<BranchElement> Cursor::read_branch(const Level& branch, std::uint32_t index, std::string& key) {
  const std::uint64_t place = branch.begin + kHeaderBytes + kElementBytes * std::uint64_t{index};
  const base::Result<std::string_view> bytes = headers_.view(place, kElementBytes, branch.end);
  if (!bytes) return base::fail(bytes.error());
  const BranchElement element = parse_branch_element(*bytes);
  const std::uint64_t key_begin = place + element.position;
  if (element.key_bytes > kKeyBytesMax || key_begin < branch.data || key_begin + element.key_bytes > branch.end) {
    return damaged(branch, "has a key outside its bounds");
  }
  const base::Result<std::string_view> key_bytes = read(branch, key_begin, element.key_bytes);
  if (!key_bytes) return base::fail(key_bytes.error());
  key = *key_bytes;
  return element;
}

base::Status Cursor::descend() {
  Level& branch = levels_.back();
  std::string first_key;
  const base::Result<BranchElement> element = read_branch(branch, branch.next, first_key);
  if (!element) return base::fail(element.error());
  std::optional<std::string> limit = branch.limit;
  if (++branch.next < branch.count) {
    const base::Result<BranchElement> successor = read_branch(branch, branch.next, limit.emplace());
    if (!successor) return base::fail(successor.error());
  }
  return enter(element->child, std::move(first_key), std::move(limit));
}

// --- leaves ---------------------------------------------------------------------------------------------

base::Result<Element> Cursor::read_element(Level& leaf) {
  const std::uint64_t place = leaf.begin + kHeaderBytes + kElementBytes * std::uint64_t{leaf.next};
  const base::Result<std::string_view> bytes = headers_.view(place, kElementBytes, leaf.end);
  if (!bytes) return base::fail(bytes.error());
  const LeafElement element = parse_leaf_element(*bytes);
  const std::uint64_t size = std::uint64_t{element.key_bytes} + element.value_bytes;
  const std::uint64_t begin = place + element.position;
  // bbolt stores records consecutively. Overlapping records would let a small file expand to a huge amount of data.
  if (begin < leaf.data || begin + size > leaf.end) return damaged(leaf, "has a record that is out of bounds or overlaps another");
  if (element.key_bytes > kKeyBytesMax) return damaged(leaf, "has a key of " + std::to_string(element.key_bytes) + " bytes");
  if (element.value_bytes > space_.value_bytes_max) {
    return damaged(leaf, base::format("has a value of {} bytes, above the limit of {} bytes", element.value_bytes, space_.value_bytes_max));
  }
  const base::Result<std::string_view> data = read(leaf, begin, static_cast<std::size_t>(size));
  if (!data) return base::fail(data.error());
  const std::string_view key = data->substr(0, element.key_bytes);
  if (base::Status in_order = check_order(leaf, key); !in_order) return base::fail(in_order.error());
  last_key_ = key;
  leaf.data = begin + size;
  ++leaf.next;
  return Element{key, data->substr(element.key_bytes), (element.flags & kBucketFlag) != 0};
}

base::Status Cursor::check_order(const Level& leaf, std::string_view key) {
  if (key.empty()) return damaged(leaf, "has an empty key");
  if (key <= last_key_) return damaged(leaf, "has keys that are not in order");
  if (key < leaf.first_key || (leaf.limit && key >= *leaf.limit)) return damaged(leaf, "has a key that belongs in another page");
  return {};
}

}  // namespace bbolt
