#include "storage/sqlite/scrub.h"

#include <algorithm>
#include <span>
#include <string>

#include "core/base/assert.h"
#include "io/confirmed_read.h"
#include "storage/sqlite/schema.h"
#include "storage/sqlite/vfs.h"

namespace sqlite::inline lockstep_internal {

namespace {
constexpr std::uint64_t kPagesPerRead = 8;
}

void ScrubJob::prepare(Store& store, Writer& writer, std::uint64_t pages) {
  ASSERT(pages > 0);
  store_ = &store;
  writer_ = &writer;
  pages_ = pages;
}

void ScrubJob::run() {
  if (next_row_ == 0) {
    const auto file = store_->disk().open_page_file(store_->path(kDatabaseFile), io::Open::existing);
    status_ = file ? read(**file) : base::fail(file.error());
    if (!status_ || !is_at_end()) return;
  }
  const Call call(*store_, "store/scrub", next_row_);
  status_ = writer_->verify_volumes(next_row_, pages_ * kPageBytes);
}

base::Status ScrubJob::read(io::PageFile& file) {
  buffer_.resize(kPagesPerRead * kPageBytes);
  for (const std::uint64_t end = next_ + pages_; next_ < end;) {
    const base::Result<bool> has_more =
        io::confirm_damage([&](bool /*is_repeat*/) { return verify_pages(file, std::min(end - next_, kPagesPerRead)); });
    if (!has_more) return base::fail(has_more.error());
    if (!*has_more) {
      next_ = PageNumber{}.value;
      break;
    }
  }
  return {};
}

base::Result<bool> ScrubJob::verify_pages(io::PageFile& file, std::uint64_t wanted) {
  const base::Result<std::size_t> count = file.read((next_ - 1) * kPageBytes, std::span(buffer_).first(wanted * kPageBytes));
  if (!count) return base::fail(count.error());
  for (std::size_t at = 0; at < *count; at += kPageBytes, ++next_) {
    const bool is_whole = *count - at >= kPageBytes;
    if (is_whole && store_->is_intact(ConstPage(std::span(buffer_).subspan(at).first<kPageBytes>()), PageNumber{next_})) continue;
    return base::fail(base::Code::damaged, store_->path(kDatabaseFile) + ": page " + std::to_string(next_) +
                                               (is_whole ? " does not match its checksum" : " is truncated") +
                                               ": the file was corrupted on disk");
  }
  return *count == wanted * kPageBytes;
}

}  // namespace sqlite
