#include "storage/bbolt/page.h"

#include "core/base/assert.h"
#include "core/base/codec.h"

namespace bbolt::inline lockstep_internal {

namespace {

constexpr std::uint32_t kMagic = 0xED0CDAED;
constexpr std::uint32_t kVersion = 2;
constexpr std::size_t kMetaBytesSummed = kMetaBytes - 8;

// FNV-1a with 64 bits.
std::uint64_t checksum(std::string_view bytes) {
  std::uint64_t hash = 0xcbf29ce484222325U;
  for (const char byte : bytes) hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3U;
  return hash;
}

}  // namespace

void append(std::string& out, const PageHeader& header) {
  base::ByteWriter writer(out);
  writer.u64(header.number);
  writer.u16(header.kind);
  writer.u16(header.count);
  writer.u32(header.overflow);
}

void append(std::string& out, const LeafElement& element) {
  base::ByteWriter writer(out);
  writer.u32(element.flags);
  writer.u32(element.position);
  writer.u32(element.key_bytes);
  writer.u32(element.value_bytes);
}

void append(std::string& out, const BranchElement& element) {
  base::ByteWriter writer(out);
  writer.u32(element.position);
  writer.u32(element.key_bytes);
  writer.u64(element.child);
}

void append(std::string& out, const BucketHeader& bucket) {
  base::ByteWriter writer(out);
  writer.u64(bucket.root);
  writer.u64(bucket.sequence);
}

void append(std::string& out, const Meta& meta) {
  const std::size_t begin = out.size();
  base::ByteWriter writer(out);
  writer.u32(kMagic);
  writer.u32(kVersion);
  writer.u32(meta.page_bytes);
  writer.u32(0);
  writer.u64(meta.root);
  writer.u64(0);  // sequence
  writer.u64(meta.freelist);
  writer.u64(meta.page_count);
  writer.u64(meta.transaction);
  ASSERT(out.size() - begin == kMetaBytesSummed);
  writer.u64(checksum(std::string_view(out).substr(begin)));
}

PageHeader parse_page_header(std::string_view bytes) {
  ASSERT(bytes.size() >= kHeaderBytes);
  base::ByteReader reader(bytes);
  PageHeader header;
  header.number = reader.u64();
  header.kind = reader.u16();
  header.count = reader.u16();
  header.overflow = reader.u32();
  return header;
}

LeafElement parse_leaf_element(std::string_view bytes) {
  ASSERT(bytes.size() >= kElementBytes);
  base::ByteReader reader(bytes);
  LeafElement element;
  element.flags = reader.u32();
  element.position = reader.u32();
  element.key_bytes = reader.u32();
  element.value_bytes = reader.u32();
  return element;
}

BranchElement parse_branch_element(std::string_view bytes) {
  ASSERT(bytes.size() >= kElementBytes);
  base::ByteReader reader(bytes);
  BranchElement element;
  element.position = reader.u32();
  element.key_bytes = reader.u32();
  element.child = reader.u64();
  return element;
}

BucketHeader parse_bucket_header(std::string_view bytes) {
  ASSERT(bytes.size() >= kBucketBytes);
  base::ByteReader reader(bytes);
  BucketHeader bucket;
  bucket.root = reader.u64();
  bucket.sequence = reader.u64();
  return bucket;
}

std::optional<Meta> parse_meta(std::string_view bytes) {
  ASSERT(bytes.size() >= kMetaBytes);
  base::ByteReader reader(bytes);
  const bool is_ours = reader.u32() == kMagic && reader.u32() == kVersion;
  Meta meta;
  meta.page_bytes = reader.u32();
  reader.u32();
  meta.root = reader.u64();
  reader.u64();
  meta.freelist = reader.u64();
  meta.page_count = reader.u64();
  meta.transaction = reader.u64();
  if (!is_ours || reader.u64() != checksum(bytes.substr(0, kMetaBytesSummed))) return std::nullopt;
  return meta;
}

}  // namespace bbolt
