#include "core/rpc/gzip.h"

#include <zlib.h>

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/release.h"

namespace rpc::inline lockstep_internal {
namespace {

constexpr int kGzipWindowBits = 15 + 16;  // the largest window, and gzip's header and trailer around it
constexpr int kMemoryLevel = 8;           // zlib's default
constexpr std::size_t kPieceBytes = 16U << 10U;
constexpr std::size_t kGzipKeptCapacity = 64U << 10U;

// zlib takes pointers to non-const and does not write.
Bytef* zlib_bytes(std::string_view bytes) { return reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data())); }

}  // namespace

void InflateDelete::operator()(z_stream_s* stream) const {
  inflateEnd(stream);
  delete stream;
}

void DeflateDelete::operator()(z_stream_s* stream) const {
  deflateEnd(stream);
  delete stream;
}

void Gunzip::begin(std::size_t size_max) {
  clear();
  size_max_ = size_max;
  if (stream_ == nullptr) {
    stream_.reset(new z_stream{});
    piece_.resize(kPieceBytes);
    const int rv = inflateInit2(stream_.get(), kGzipWindowBits);
    ASSERT(rv == Z_OK);
  } else {
    const int rv = inflateReset(stream_.get());
    ASSERT(rv == Z_OK);
  }
}

Gunzip::Outcome Gunzip::run(std::string_view& packed, std::size_t& work) {
  ASSERT(stream_ != nullptr);
  while (work > 0) {
    // Allow one byte beyond the limit, to detect that it is exceeded.
    const std::size_t room = std::min({kPieceBytes, size_max_ - message_.size() + 1, work});
    const std::size_t given = std::min(packed.size(), work);
    stream_->next_in = zlib_bytes(packed);
    stream_->avail_in = static_cast<uInt>(given);
    stream_->next_out = zlib_bytes(piece_);
    stream_->avail_out = static_cast<uInt>(room);
    const int rv = inflate(stream_.get(), Z_NO_FLUSH);
    ASSERT(rv != Z_MEM_ERROR);
    const std::size_t read = given - stream_->avail_in;
    const std::size_t written = room - stream_->avail_out;
    packed.remove_prefix(read);
    work -= std::min(work, read + written);
    if (message_.size() + written > size_max_) return Outcome::too_large;
    const std::size_t size = message_.size() + written;
    if (size > message_.capacity()) message_.reserve(std::min(size_max_, std::max(size, 2 * message_.capacity())));
    message_.append(piece_, 0, written);
    if (rv == Z_STREAM_END) {
      if (packed.empty()) return Outcome::whole;
      // Concatenated gzip members form one message (RFC 1952 §2.2).
      const int reset = inflateReset(stream_.get());
      ASSERT(reset == Z_OK);
      continue;
    }
    if (rv != Z_OK) return Outcome::damaged;  // also when there is nothing left to read
  }
  return Outcome::more;
}

bool Gunzip::unpack(std::string_view packed, std::size_t size_max) {
  begin(size_max);
  std::size_t work = SIZE_MAX;
  return run(packed, work) == Outcome::whole;
}

void Gunzip::clear() {
  if (message_.capacity() > kGzipKeptCapacity) {
    base::release(message_);
  } else {
    message_.clear();
  }
}

void Gzip::begin() {
  packed_.clear();
  if (stream_ == nullptr) {
    stream_.reset(new z_stream{});
    piece_.resize(kPieceBytes);
    const int rv = deflateInit2(stream_.get(), Z_BEST_SPEED, Z_DEFLATED, kGzipWindowBits, kMemoryLevel, Z_DEFAULT_STRATEGY);
    ASSERT(rv == Z_OK);
  } else {
    const int rv = deflateReset(stream_.get());
    ASSERT(rv == Z_OK);
  }
}

// Until all input is taken, and with Z_FINISH all output written.
void Gzip::step(int flush) {
  do {
    stream_->next_out = zlib_bytes(piece_);
    stream_->avail_out = static_cast<uInt>(piece_.size());
    const int rv = deflate(stream_.get(), flush);
    ASSERT(rv != Z_STREAM_ERROR);
    packed_.append(piece_, 0, piece_.size() - stream_->avail_out);
  } while (stream_->avail_out == 0);
  ASSERT(stream_->avail_in == 0);
}

void Gzip::run(std::string_view& part, std::size_t& work) {
  const std::size_t count = std::min(part.size(), work);
  if (count == 0) return;
  stream_->next_in = zlib_bytes(part);
  stream_->avail_in = static_cast<uInt>(count);
  step(Z_NO_FLUSH);
  part.remove_prefix(count);
  work -= count;
}

void Gzip::end() { step(Z_FINISH); }

std::string_view Gzip::pack(std::initializer_list<std::string_view> parts) {
  begin();
  for (std::string_view part : parts) {
    std::size_t work = part.size();
    run(part, work);
  }
  end();
  return packed_;
}

}  // namespace rpc
