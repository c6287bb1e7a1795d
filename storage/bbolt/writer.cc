#include "storage/bbolt/writer.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"

namespace bbolt::inline lockstep_internal {

namespace {

// A leaf may span several pages, so that large records do not leave half of each page empty. It grows until at most an eighth is unused.
constexpr std::size_t kLeafPagesMax = 8;
constexpr std::size_t kEmptyPartMax = 8;

// Even, so that the first transaction of a program that opens the file writes the second meta page.
constexpr std::uint64_t kTransaction = 2;

std::size_t pages_of(std::size_t bytes) { return (bytes + kPageBytes - 1) / kPageBytes; }

// Whether a leaf of `bytes` should be closed instead of growing by `more`.
bool is_full(std::size_t bytes, std::size_t more) {
  const std::size_t pages = pages_of(bytes);
  const std::size_t room = pages * kPageBytes - bytes;
  if (more <= room) return false;
  return pages >= kLeafPagesMax || room * kEmptyPartMax <= pages * kPageBytes;
}

}  // namespace

std::uint64_t PageSink::add(std::size_t bytes, const PageHeader& header, std::string_view elements, std::string_view data) {
  const std::uint64_t number = page_count_;
  const std::size_t pages = pages_of(bytes);
  page_count_ += pages;
  if (is_counting()) return number;
  ASSERT(kHeaderBytes + elements.size() + data.size() == bytes);
  PageHeader numbered = header;
  numbered.number = number;
  numbered.overflow = static_cast<std::uint32_t>(pages - 1);
  append(*out_, numbered);
  out_->append(elements).append(data).append(pages * kPageBytes - bytes, '\0');
  return number;
}

void TreeWriter::add(std::uint32_t flags, std::string_view key, std::string_view value, std::size_t value_bytes) {
  ASSERT(!key.empty());
  ASSERT(key.size() <= kKeyBytesMax);
  ASSERT(value_bytes <= kValueBytesMax);
  ASSERT(last_key_ < key);
  last_key_ = key;
  if (levels_.empty()) levels_.emplace_back();
  const std::size_t more = kElementBytes + key.size() + value_bytes;
  if (!levels_[0].elements.empty() && is_full(levels_[0].bytes(), more)) flush(0);
  Node& leaf = levels_[0];
  if (leaf.elements.empty()) leaf.first_key = key;
  leaf.elements.push_back({flags, 0, static_cast<std::uint32_t>(key.size()), static_cast<std::uint32_t>(value_bytes)});
  leaf.data_bytes += key.size() + value_bytes;
  if (!sink_.is_counting()) leaf.data.append(key).append(value);
}

void TreeWriter::add_child(std::size_t level, std::string_view key, std::uint64_t child) {
  if (levels_.size() == level) levels_.emplace_back();
  // A branch has at least two children, however long their keys are. Otherwise the tree would grow without end.
  if (levels_[level].elements.size() >= 2 && levels_[level].bytes() + kElementBytes + key.size() > kPageBytes) flush(level);
  Node& branch = levels_[level];
  if (branch.elements.empty()) branch.first_key = key;
  branch.elements.push_back({0, 0, static_cast<std::uint32_t>(key.size()), 0});
  branch.children.push_back(child);
  branch.data_bytes += key.size();
  if (!sink_.is_counting()) branch.data.append(key);
}

// Writes the page of this level, because it is full or the last one.
void TreeWriter::flush(std::size_t level) {
  Node node = std::move(levels_[level]);
  levels_[level] = Node();
  const std::uint64_t number = write(node, level == 0);
  add_child(level + 1, node.first_key, number);
}

std::uint64_t TreeWriter::write(const Node& node, bool is_leaf) {
  const std::size_t count = node.elements.size();
  ASSERT(count <= kElementCountMax);
  std::string elements;
  if (!sink_.is_counting()) {
    elements.reserve(count * kElementBytes);
    std::size_t position = count * kElementBytes;  // the position of the key, relative to its element
    for (std::size_t i = 0; i < count; ++i) {
      LeafElement element = node.elements[i];
      element.position = static_cast<std::uint32_t>(position);
      if (is_leaf) append(elements, element);
      else append(elements, BranchElement{element.position, element.key_bytes, node.children[i]});
      position += element.key_bytes + element.value_bytes - kElementBytes;
    }
  }
  const PageKind kind = is_leaf ? PageKind::leaf : PageKind::branch;
  return sink_.add(node.bytes(), {0, static_cast<std::uint16_t>(kind), static_cast<std::uint16_t>(count), 0}, elements, node.data);
}

std::uint64_t TreeWriter::finish() {
  if (levels_.empty()) levels_.emplace_back();                                    // a leaf without elements
  for (std::size_t level = 0; level + 1 < levels_.size(); ++level) flush(level);  // this may add a level
  const Node& top = levels_.back();
  // A branch with a single child is not needed: the child is the root.
  const std::uint64_t root = top.children.size() == 1 ? top.children[0] : write(top, levels_.size() == 1);
  levels_.clear();
  last_key_.clear();
  return root;
}

FileWriter::FileWriter() {
  const std::string nothing;
  for (std::size_t i = 0; i < kMetaCount; ++i) sink_.add(kHeaderBytes + kMetaBytes, {}, nothing, nothing);
}

FileWriter::FileWriter(const FileShape& shape, std::string& out) : sink_(out), shape_(shape) {
  for (std::size_t i = 0; i < kMetaCount; ++i) {
    std::string meta;
    append(meta, Meta{kPageBytes, shape.root, kNoFreelist, shape.page_count, kTransaction - i});
    sink_.add(kHeaderBytes + kMetaBytes, {0, static_cast<std::uint16_t>(PageKind::meta), 0, 0}, meta, {});
  }
}

void FileWriter::begin_bucket(std::string_view name) {
  ASSERT(bucket_.empty());
  bucket_ = name;
}

void FileWriter::add(std::string_view key, std::string_view value) {
  ASSERT(!bucket_.empty());
  records_.add(0, key, value, value.size());
}

void FileWriter::count(std::string_view key, std::size_t value_bytes) {
  ASSERT(!bucket_.empty());
  ASSERT(sink_.is_counting());
  records_.add(0, key, {}, value_bytes);
}

void FileWriter::end_bucket() {
  ASSERT(!bucket_.empty());
  std::string header;
  append(header, BucketHeader{records_.finish(), 0});
  buckets_.add(kBucketFlag, std::exchange(bucket_, {}), header, header.size());
}

FileShape FileWriter::finish() {
  ASSERT(bucket_.empty());
  FileShape shape;
  shape.root = buckets_.finish();
  shape.page_count = sink_.page_count();
  ASSERT(sink_.is_counting() || shape == shape_);
  return shape;
}

}  // namespace bbolt
