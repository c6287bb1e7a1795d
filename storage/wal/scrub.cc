#include "storage/wal/scrub.h"

#include <algorithm>
#include <string>

namespace wal::inline lockstep_internal {

void Scrub::start(io::WorkQueue& queue) {
  queue_ = &queue;
  world_.clock.arm(timer_, world_.clock.now() + options_.scrub_delay);
}

void Scrub::stop() {
  queue_ = nullptr;
  timer_.disarm();
}

void Scrub::on_timer() {
  segment_ = listener_.to_scrub(segment_.number.next());
  is_busy_ = true;
  queue_->submit(*this);
}

void Scrub::run() {
  status_ = verify(Reads::single);
  // If the segment grows where these reads compare, they fail without a verdict, and the next pass decides.
  if (!status_ && status_.error().code == base::Code::damaged) status_ = verify(Reads::confirmed);
}

void Scrub::finished() {
  is_busy_ = false;
  if (queue_ != nullptr) start(*queue_);
  listener_.on_scrubbed(segment_.number, status_);
}

// Reads through a window, which grows only for a batch that is larger.
base::Status Scrub::verify(Reads reads) const {
  const std::uint64_t window_bytes = round_up_to_sector(options_.scrub_window_bytes);
  const std::string path = segment_path(options_.directory, segment_.number);
  const base::Result<std::unique_ptr<io::PageFile>> file = world_.disk.open_page_file(path, io::Open::existing);
  if (!file && file.error().code == base::Code::not_found) return damaged(path, "the file is missing");
  if (!file) return base::fail(file.error());
  const base::Result<std::uint64_t> size = (*file)->size();
  if (!size) return base::fail(size.error());
  if (*size != segment_.bytes) return damaged(path, "the file has the wrong length");
  std::string window;
  const auto read = [&](std::uint64_t offset, std::uint64_t bytes) {
    window.resize(std::min(bytes, segment_.bytes - offset));  // the file's length is checked, so the read fills it
    return read_segment(**file, path, offset, window, reads);
  };
  if (const auto count = read(0, kSectorBytes); !count) return base::fail(count.error());
  const base::Result<SegmentHeader> header = decode_header(window);
  if (!header || header->number != segment_.number) return damaged(path, 0, "the header is corrupt");

  if (segment_.batches_end == BatchNumber()) return {};
  std::uint64_t offset = kFirstBatchOffset;
  std::uint64_t chain = checksum_of(*header);
  for (std::uint64_t bytes = window_bytes; offset < segment_.bytes;) {
    if (const auto count = read(offset, bytes); !count) return base::fail(count.error());
    std::uint64_t used = 0;
    while (used < window.size()) {
      const std::optional<BatchView> batch = find_batch(window, used, *header);
      if (!batch || batch->place.chain != chain) break;
      if (batch->place.number.next() >= segment_.batches_end) return {};
      chain = batch->checksum;
      used += round_up_to_sector(batch->bytes);
    }
    if (used == 0 && offset + window.size() == segment_.bytes) break;
    bytes = used == 0 ? 2 * bytes : window_bytes;
    offset += used;
  }
  return damaged(path, offset, "a batch is missing or corrupt");
}

}  // namespace wal
