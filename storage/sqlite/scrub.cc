#include "storage/sqlite/scrub.h"

#include <algorithm>
#include <span>
#include <string>

#include "core/base/assert.h"
#include "storage/sqlite/schema.h"
#include "storage/sqlite/vfs.h"

namespace sqlite {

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
  for (std::uint64_t left = pages_; left > 0;) {
    const std::uint64_t wanted = std::min(left, kPagesPerRead);
    const base::Result<std::size_t> count = file.read((next_ - 1) * kPageBytes, std::span(buffer_).first(wanted * kPageBytes));
    if (!count) return base::fail(count.error());
    for (std::size_t at = 0; at < *count; at += kPageBytes, ++next_) {
      const bool is_whole = *count - at >= kPageBytes;
      if (is_whole && store_->is_intact(ConstPage(std::span(buffer_).subspan(at).first<kPageBytes>()), PageNumber{next_})) continue;
      return base::fail(base::Code::damaged, store_->path(kDatabaseFile) + ": page " + std::to_string(next_) +
                                                 (is_whole ? " does not match its checksum" : " is truncated") +
                                                 ": the file was corrupted on disk");
    }
    if (*count < wanted * kPageBytes) {
      next_ = PageNumber{}.value;
      return {};
    }
    left -= wanted;
  }
  return {};
}

}  // namespace sqlite
