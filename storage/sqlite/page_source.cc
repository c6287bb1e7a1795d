#include "storage/sqlite/page_source.h"

#include <string>

#include "core/base/assert.h"

namespace sqlite::inline lockstep_internal {

namespace {

// SQLite's shared index, in 32-bit words ("WAL-mode File Format", §2). Each region has the page numbers of 4096 frames, but the header takes
// the first places.
constexpr std::uint64_t kFrameCountWord = 4;
constexpr std::uint64_t kCopiedCountWord = 24;
constexpr std::uint64_t kIndexHeaderWords = 34;
constexpr std::uint64_t kWordsPerRegion = 4096;

std::uint64_t index_word(Store& store, std::uint64_t word) {
  const volatile void* const region = store.index_region(static_cast<int>(word / kWordsPerRegion), false);
  ASSERT(region != nullptr);
  return static_cast<const volatile std::uint32_t*>(region)[word % kWordsPerRegion];
}

}  // namespace

PageSource::PageSource(Store& store, Connection& connection)
    : store_(store),
      connection_(connection.handle()),
      database_(&connection.file(SQLITE_FCNTL_FILE_POINTER)),
      wal_(&connection.file(SQLITE_FCNTL_JOURNAL_POINTER)) {
  const std::uint64_t count = index_word(store, kFrameCountWord);
  for (std::uint64_t frame = index_word(store, kCopiedCountWord); frame < count; ++frame) {
    frames_[index_word(store, kIndexHeaderWords + frame)] = frame;
  }
}

base::Status PageSource::read(std::uint64_t number, std::span<char, kPageBytes> page) {
  const auto frame = frames_.find(number);
  const bool is_in_wal = frame != frames_.end();
  sqlite3_file* const file = is_in_wal ? wal_ : database_;
  const std::uint64_t end = is_in_wal ? kWalHeaderBytes + (frame->second + 1) * kWalFrameBytes : number * kPageBytes;
  const int result = file->pMethods->xRead(file, page.data(), static_cast<int>(page.size()), static_cast<sqlite3_int64>(end - kPageBytes));
  if (result == SQLITE_OK) return {};
  if (result != SQLITE_IOERR_SHORT_READ) return base::fail(error_of(connection_, result));
  return base::fail(base::Code::damaged, store_.directory() + ": page " + std::to_string(number) + " is missing; a file is truncated");
}

}  // namespace sqlite
