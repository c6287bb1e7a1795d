// storage/bbolt/page.h: the page format of bbolt, which etcd uses for its stores and backups (bbolt internal/common).
//
// All numbers are little-endian. A file is a sequence of equally sized pages: two meta pages, then branches and leaves. Data that does not
// fit in a page continues in the following `overflow` pages, which have no header.
//
//   page:    header  element element …  key value key value …
//   leaf:    flags u32, position u32, key bytes u32, value bytes u32; the value follows its key
//   branch:  position u32, key bytes u32, child u64
//
// A position counts from the first byte of its element.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace bbolt::inline lockstep_internal {

inline constexpr std::size_t kPageBytes = 4096;  // for files written here; other files state theirs in the meta page
inline constexpr std::size_t kHeaderBytes = 16;
inline constexpr std::size_t kElementBytes = 16;  // the size of an element, in leaves and branches alike
inline constexpr std::size_t kMetaBytes = 64;     // after the header
inline constexpr std::size_t kBucketBytes = 16;   // before an inline page
inline constexpr std::size_t kMetaCount = 2;      // pages 0 and 1

inline constexpr std::uint64_t kNoFreelist = ~std::uint64_t{0};
inline constexpr std::uint32_t kBucketFlag = 1;            // marks a leaf element whose value is a bucket
inline constexpr std::size_t kElementCountMax = 65534;     // the limit for a page that is written here
inline constexpr std::uint16_t kCountIsElsewhere = 65535;  // in a freelist: the first number is the real count
inline constexpr std::size_t kKeyBytesMax = 32768;
inline constexpr std::size_t kValueBytesMax = (std::size_t{1} << 31U) - 2;

enum class PageKind : std::uint16_t { branch = 1, leaf = 2, meta = 4, freelist = 16 };

struct PageHeader {
  std::uint64_t number = 0;  // 0 in an inline page
  std::uint16_t kind = 0;    // a PageKind, unless the file is corrupt
  std::uint16_t count = 0;   // the number of its elements
  std::uint32_t overflow = 0;
};

struct LeafElement {
  std::uint32_t flags = 0;
  std::uint32_t position = 0;
  std::uint32_t key_bytes = 0;
  std::uint32_t value_bytes = 0;
};

struct BranchElement {
  std::uint32_t position = 0;
  std::uint32_t key_bytes = 0;
  std::uint64_t child = 0;
};

// The value of a leaf element with kBucketFlag. Root 0: the bucket's one leaf follows, as a page without a number.
struct BucketHeader {
  std::uint64_t root = 0;
  std::uint64_t sequence = 0;
};

// Of the two meta pages, the valid one with the higher transaction ID applies.
struct Meta {
  std::uint32_t page_bytes = kPageBytes;
  std::uint64_t root = 0;  // page of the tree of buckets
  std::uint64_t freelist = kNoFreelist;
  std::uint64_t page_count = 0;  // used and free pages; anything after them is ignored
  std::uint64_t transaction = 0;
};

void append(std::string& out, const PageHeader& header);
void append(std::string& out, const LeafElement& element);
void append(std::string& out, const BranchElement& element);
void append(std::string& out, const BucketHeader& bucket);
void append(std::string& out, const Meta& meta);  // with its checksum

// These parse the start of `bytes`, which is untrusted. Requires: `bytes` is long enough for the structure.
PageHeader parse_page_header(std::string_view bytes);
LeafElement parse_leaf_element(std::string_view bytes);
BranchElement parse_branch_element(std::string_view bytes);
BucketHeader parse_bucket_header(std::string_view bytes);
// Returns nullopt unless this is an intact meta page of format version 2. The caller must still validate its fields.
std::optional<Meta> parse_meta(std::string_view bytes);

}  // namespace bbolt
