#include "io/real/file.h"

#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <limits>
#include <thread>
#include <utility>

#include "core/base/assert.h"
#include "io/real/errors.h"
#include "io/real/shortage.h"

namespace io::real::inline lockstep_internal {

namespace {

off_t offset_of(std::uint64_t offset) {
  ASSERT(offset <= static_cast<std::uint64_t>(std::numeric_limits<off_t>::max()));
  return static_cast<off_t>(offset);
}

// EIO is what a bad sector gives. The others come from integrity checks of the block layer and of file systems.
bool is_sign_of_damage(int error_number) {
  return error_number == EIO || error_number == ENODATA || error_number == EILSEQ || error_number == EBADMSG || error_number == EUCLEAN;
}

}  // namespace

File::File(Descriptor descriptor, std::string path, std::shared_ptr<SyncFate> fate)
    : descriptor_(std::move(descriptor)), path_(std::move(path)), fate_(std::move(fate)) {
  ASSERT(descriptor_.is_open());
}

std::unexpected<base::Error> File::failed(const char* operation) const {
  base::Error error = error_of(errno, std::string(operation) + " " + path_);
  if (error.code == base::Code::overloaded) error.code = base::Code::io;  // it has waited long enough
  return base::fail(std::move(error));
}

bool File::is_worth_another_try(int& rest_count) {
  constexpr int kRestsMax = 10'000;
  constexpr auto kRest = std::chrono::milliseconds(1);
  if (errno == EINTR) return true;
  if (!is_shortage(errno) || rest_count == kRestsMax) return false;
  ++rest_count;
  const int error_number = errno;
  std::this_thread::sleep_for(kRest);
  errno = error_number;
  return true;
}

ssize_t File::read_from_memory(std::uint64_t offset, std::span<std::byte> into) {
  const iovec piece{into.data(), into.size()};
  const ssize_t count = ::preadv2(descriptor_.get(), &piece, 1, offset_of(offset), RWF_NOWAIT);
  if (count < 0 && errno != EAGAIN && errno != EINTR) tells_waits_ = false;  // whatever is wrong, the ordinary call says it
  return count;
}

ssize_t File::read_some(std::uint64_t offset, std::span<std::byte> into) {
  if (tells_waits_) {
    const ssize_t count = read_from_memory(offset, into);
    if (count > 0) return count;
    if (count < 0 && tells_waits_) has_waited_ = true;
  }
  return ::pread(descriptor_.get(), into.data(), into.size(), offset_of(offset));
}

base::Result<std::size_t> File::read(std::uint64_t offset, std::span<std::byte> into) {
  std::size_t done = 0;
  int rest_count = 0;
  has_waited_ = false;
  while (done < into.size()) {
    const ssize_t count = read_some(offset + done, into.subspan(done));
    if (count < 0 && is_worth_another_try(rest_count)) continue;
    if (count < 0 && is_sign_of_damage(errno)) {
      const std::string reason = reason_text(errno);
      return base::fail(base::Code::damaged, "read " + path_ + " at offset " + std::to_string(offset + done) + ": " + reason);
    }
    if (count < 0) return failed("read");
    if (count == 0) break;  // the end of the file
    done += static_cast<std::size_t>(count);
  }
  return done;
}

base::Result<std::size_t> File::read_at_once(std::uint64_t offset, std::span<std::byte> into) {
  has_waited_ = false;
  std::size_t done = 0;
  while (tells_waits_ && done < into.size()) {
    const ssize_t count = read_from_memory(offset + done, into.subspan(done));
    // Linux 5.9 and 5.10 may also return 0 for what is not in the page cache (preadv2(2), BUGS).
    if (count == 0 && offset + done >= size().value_or(UINT64_MAX)) break;
    if (count <= 0 && tells_waits_) return base::fail(base::Code::unavailable, "read " + path_ + ": not in the page cache");
    if (count > 0) done += static_cast<std::size_t>(count);
  }
  return tells_waits_ ? base::Result<std::size_t>(done) : read(offset, into);
}

base::Status File::write(std::uint64_t offset, std::span<const std::byte> data) {
  if (fate_->is_sealed()) return base::fail(fate_->error("write " + path_));
  std::size_t done = 0;
  int rest_count = 0;
  while (done < data.size()) {
    const ssize_t count = ::pwrite(descriptor_.get(), data.data() + done, data.size() - done, offset_of(offset + done));
    if (count < 0 && is_worth_another_try(rest_count)) continue;
    if (count < 0) return failed("write");
    // A device that takes nothing and gives no reason would have us loop for ever.
    if (count == 0) return base::fail(base::Code::io, "write " + path_ + ": no bytes were written");
    done += static_cast<std::size_t>(count);
  }
  const int error_number = fate_->skips() ? 0 : writeback_.on_write_paced(descriptor_.get(), data.size());
  if (error_number == 0) return {};
  // Never `no_space`, after which the caller would try again.
  return base::fail(base::Code::io, fate_->settle(error_number, "sync " + path_).error().detail);
}

base::Status File::truncate(std::uint64_t size) {
  if (fate_->is_sealed()) return base::fail(fate_->error("truncate " + path_));
  int result = 0;
  int rest_count = 0;
  do {
    result = ::ftruncate(descriptor_.get(), offset_of(size));
  } while (result != 0 && is_worth_another_try(rest_count));
  if (result != 0) return failed("truncate");
  return {};
}

base::Status File::sync() {
  if (fate_->is_sealed()) return base::fail(fate_->error("sync " + path_));
  writeback_.on_sync();
  const int error_number = fate_->skips() || ::fdatasync(descriptor_.get()) == 0 ? 0 : errno;
  return fate_->settle(error_number, "sync " + path_);
}

base::Result<std::uint64_t> File::size() {
  struct stat status {};
  if (::fstat(descriptor_.get(), &status) != 0) return failed("size of");
  return static_cast<std::uint64_t>(status.st_size);
}

}  // namespace io::real
