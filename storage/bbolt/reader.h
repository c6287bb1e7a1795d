// storage/bbolt/reader.h: reads an untrusted bbolt file, without interpreting its records (docs/etcd/backup.md, section 2).
//
//   base::Result<bbolt::Reader> reader = bbolt::Reader::open(source);
//   bbolt::Cursor buckets = reader->buckets();
//   while (…buckets.next()…) { base::Result<bbolt::Cursor> records = reader->records(*bucket); … }
//
// A truncated, corrupt, foreign or malicious file yields an error that describes the defect. Any page size is supported, and one of the two
// meta pages may be corrupt. Only one record is in memory at a time, whatever the size of the file.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "core/base/result.h"
#include "storage/bbolt/cursor.h"
#include "storage/bbolt/page.h"
#include "storage/bbolt/source.h"

namespace bbolt::inline lockstep_internal {

class Reader {
 public:
  // Fails with `invalid` if this is not a bbolt file, and with `damaged` if it is truncated or inconsistent. `source` must not change, and
  // must outlive the reader and its cursors. Values above `value_bytes_max` are rejected.
  static base::Result<Reader> open(Source& source, std::size_t value_bytes_max = 1'000'000'000);

  const Meta& meta() const { return meta_; }
  // The size of all pages. Any bytes after them are not part of the format.
  std::uint64_t bytes() const { return meta_.page_count * meta_.page_bytes; }

  // An empty set for the cursors of one full pass, to detect a page that two trees share.
  PageSet no_pages() const { return PageSet(meta_.page_count); }

  Cursor buckets(PageSet* reached = nullptr) const;
  // Requires: bucket.is_bucket.
  base::Result<Cursor> records(const Element& bucket, PageSet* reached = nullptr) const;
  // Returns nullopt if there is no such bucket.
  base::Result<std::optional<Cursor>> find(std::string_view bucket) const;

  // Fails with `damaged` if the freelist contains a page that is in `reached`.
  base::Status check_free_pages(const PageSet& reached) const;

 private:
  Reader(Source& source, const Meta& meta, std::size_t value_bytes_max)
      : source_(&source), meta_(meta), space_{meta.page_bytes, meta.page_count, value_bytes_max} {}

  Source* source_;
  Meta meta_;
  Space space_;
};

}  // namespace bbolt
