#include "storage/sqlite/value_reader.h"

#include <algorithm>
#include <span>
#include <utility>

#include "core/base/release.h"
#include "io/confirmed_read.h"
#include "storage/sqlite/schema.h"
#include "storage/sqlite/vfs.h"

namespace sqlite::inline lockstep_internal {

namespace {
constexpr std::size_t kJobFilesMax = 4;  // rows with neighbouring IDs are in very few volumes
}

base::Result<RowView> ValueReader::read(Bucket bucket, const Statement& select) {
  const bool is_reference = has_reference(bucket, select);
  const RowView stored = row_view(bucket, select);
  if (!is_reference) return stored;
  const base::Result<BulkReference> reference = parse_reference(stored);
  if (!reference) return base::fail(reference.error());
  return read(stored, *reference);
}

base::Result<RowView> ValueReader::read(const RowView& stored, const BulkReference& reference) {
  return io::confirm_damage([&](bool is_repeat) { return read_once(stored, reference, is_repeat); });
}

base::Result<RowView> ValueReader::read_once(const RowView& stored, const BulkReference& reference, bool is_repeat) {
  const base::Result<io::PageFile*> file = file_of(reference.volume);
  if (!file) return base::fail(file.error());
  value_.resize(reference.head.size() + reference.size + reference.tail.size());
  std::ranges::copy(reference.head, value_.data());
  std::ranges::copy(reference.tail, value_.data() + reference.head.size() + reference.size);
  const std::span<std::byte> bulk = std::as_writable_bytes(std::span(value_)).subspan(reference.head.size(), reference.size);
  Call& call = *Call::current();
  const base::Result<std::size_t> count =
      call.may_wait() || is_repeat ? (*file)->read(reference.offset, bulk) : (*file)->read_at_once(reference.offset, bulk);
  if ((*file)->has_waited()) call.note_fetched();
  if (!count) return base::fail(count.error());
  const RowView row{stored.bucket, stored.id, stored.main, stored.sub, value_};
  if (store_.replay_hook().verdict(*count < bulk.size() || hash(row) != reference.hash)) {
    return base::fail(base::Code::damaged, store_.path(volume_name(reference.volume)) + ": the value at offset " +
                                               std::to_string(reference.offset) + " does not match its checksum");
  }
  return row;
}

std::string_view ValueReader::keep(std::string_view value) { return value.data() == value_.data() ? value : value_.assign(value); }

// A string that grows would double its size, beside its old bytes.
void ValueReader::reserve(std::size_t bytes) {
  if (bytes <= value_.capacity()) return;
  base::release(value_);
  value_.reserve(bytes);
}

void ValueReader::release_if_large() {
  constexpr std::size_t kKeptBytesMax = 1U << 20U;
  if (value_.capacity() > kKeptBytesMax) base::release(value_);
}

base::Result<io::PageFile*> ValueReader::file_of(std::uint64_t volume) {
  if (reads_in_ == ReadsIn::loop) {
    if (io::PageFile* const file = store_.volume_for_loop(volume)) return file;
  } else if (const auto open = files_.find(volume); open != files_.end()) {
    return open->second.get();
  } else {
    if (files_.size() == kJobFilesMax) close_files();
    auto file = store_.disk().open_page_file(store_.path(volume_name(volume)), io::Open::existing);
    if (file) return (files_[volume] = std::move(*file)).get();
    if (file.error().code != base::Code::not_found) return base::fail(file.error());
  }
  return base::fail(base::Code::damaged, store_.path(volume_name(volume)) + ": the file is missing");
}

}  // namespace sqlite
