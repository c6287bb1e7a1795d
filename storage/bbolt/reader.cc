#include "storage/bbolt/reader.h"

#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/codec.h"
#include "core/base/format.h"

namespace bbolt::inline lockstep_internal {

namespace {

constexpr std::uint64_t kPageBytesMin = 512;
constexpr std::uint64_t kPageBytesMax = std::uint64_t{1} << 24U;

base::Status damaged_file(std::string what) { return base::fail(base::Code::damaged, std::move(what)); }

// Returns the meta page at `page_begin`, if there is a valid one.
base::Result<std::optional<Meta>> read_meta(Source& source, std::uint64_t page_begin) {
  std::string bytes(kMetaBytes, '\0');
  const base::Result<std::size_t> count = source.read(page_begin + kHeaderBytes, base::as_writable_bytes(bytes));
  if (!count) return base::fail(count.error());
  return *count < bytes.size() ? std::nullopt : parse_meta(bytes);
}

// If the first meta page is corrupt, the page size is unknown, so try each size to find the second.
base::Result<std::optional<Meta>> read_newest_meta(Source& source) {
  const base::Result<std::optional<Meta>> first = read_meta(source, 0);
  if (!first) return base::fail(first.error());
  const std::uint64_t least = *first ? (*first)->page_bytes : kPageBytesMin;
  const std::uint64_t most = *first ? (*first)->page_bytes : kPageBytesMax;
  for (std::uint64_t page_bytes = least; page_bytes <= most && page_bytes > 0; page_bytes *= 2) {
    const base::Result<std::optional<Meta>> second = read_meta(source, page_bytes);
    if (!second) return base::fail(second.error());
    if (!*second || (*second)->page_bytes != page_bytes) continue;
    if (!*first || (*second)->transaction > (*first)->transaction) return *second;
  }
  return *first;
}

base::Status check_meta(const Meta& meta, std::uint64_t file_bytes) {
  const std::uint64_t page_bytes = meta.page_bytes;
  if (page_bytes < kPageBytesMin || page_bytes > kPageBytesMax || (page_bytes & (page_bytes - 1)) != 0) {
    return damaged_file("the file has an invalid page size of " + std::to_string(page_bytes) + " bytes");
  }
  if (meta.page_count > file_bytes / page_bytes) {
    return damaged_file(
        base::format("the file is truncated: it has {} bytes and should have {} pages of {}", file_bytes, meta.page_count, page_bytes));
  }
  if (meta.root < kMetaCount || meta.root >= meta.page_count) return damaged_file("the root bucket's page is outside the file");
  return {};
}

}  // namespace

base::Result<Reader> Reader::open(Source& source, std::size_t value_bytes_max) {
  const base::Result<std::uint64_t> size = source.size();
  if (!size) return base::fail(size.error());
  const base::Result<std::optional<Meta>> meta = read_newest_meta(source);
  if (!meta) return base::fail(meta.error());
  if (!*meta) return base::fail(base::Code::invalid, "not a bbolt file, or both meta pages are corrupt");
  if (base::Status sound = check_meta(**meta, *size); !sound) return base::fail(sound.error());
  return Reader(source, **meta, value_bytes_max);
}

Cursor Reader::buckets(PageSet* reached) const { return {*source_, space_, meta_.root, reached}; }

base::Result<Cursor> Reader::records(const Element& bucket, PageSet* reached) const {
  ASSERT(bucket.is_bucket);
  if (bucket.value.size() < kBucketBytes) return base::fail(base::Code::damaged, "a bucket has no root");
  const BucketHeader header = parse_bucket_header(bucket.value);
  if (header.root != 0) return Cursor(*source_, space_, header.root, reached);
  return Cursor(std::string(bucket.value.substr(kBucketBytes)), space_);
}

base::Result<std::optional<Cursor>> Reader::find(std::string_view name) const {
  Cursor all = buckets();
  for (;;) {
    const base::Result<std::optional<Element>> bucket = all.next();
    if (!bucket) return base::fail(bucket.error());
    if (!*bucket || (*bucket)->key > name) return std::optional<Cursor>();
    if ((*bucket)->key != name || !(*bucket)->is_bucket) continue;
    base::Result<Cursor> found = records(**bucket);
    if (!found) return base::fail(found.error());
    return std::optional<Cursor>(std::move(*found));
  }
}

base::Status Reader::check_free_pages(const PageSet& reached) const {
  if (meta_.freelist == kNoFreelist) return {};
  const auto damaged_list = [](const std::string& what) { return damaged_file("the freelist " + what); };
  if (meta_.freelist < kMetaCount || meta_.freelist >= meta_.page_count) return damaged_list("is outside the file");
  const std::uint64_t begin = meta_.freelist * meta_.page_bytes;
  Window window(*source_);
  const base::Result<std::string_view> bytes = window.view(begin, kHeaderBytes, begin + meta_.page_bytes);
  if (!bytes) return base::fail(bytes.error());
  const PageHeader header = parse_page_header(*bytes);
  if (header.kind != static_cast<std::uint16_t>(PageKind::freelist)) return damaged_list("page has the wrong type");
  if (header.overflow >= meta_.page_count - meta_.freelist) return damaged_list("extends past the end of the file");
  const std::uint64_t end = begin + (std::uint64_t{header.overflow} + 1) * meta_.page_bytes;
  constexpr std::uint64_t kNumberBytes = 8;
  const auto number_at = [&](std::uint64_t place) -> base::Result<std::uint64_t> {
    const base::Result<std::string_view> number = window.view(place, kNumberBytes, end);
    if (!number) return base::fail(number.error());
    return base::ByteReader(*number).u64();
  };
  std::uint64_t place = begin + kHeaderBytes;
  std::uint64_t count = header.count;
  if (header.count == kCountIsElsewhere) {
    const base::Result<std::uint64_t> real = number_at(place);
    if (!real) return base::fail(real.error());
    count = *real;
    place += kNumberBytes;
  }
  if (count > (end - place) / kNumberBytes) return damaged_list("is longer than its pages");
  for (; count > 0; --count, place += kNumberBytes) {
    const base::Result<std::uint64_t> page = number_at(place);
    if (!page) return base::fail(page.error());
    if (*page < kMetaCount || *page >= meta_.page_count)
      return damaged_list("contains page " + std::to_string(*page) + ", which does not exist");
    if (reached.has(*page)) return damaged_list("contains page " + std::to_string(*page) + ", which is in use");
  }
  return {};
}

}  // namespace bbolt
