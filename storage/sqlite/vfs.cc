#include "storage/sqlite/vfs.h"

#include <sqlite3.h>

#include <chrono>
#include <cstring>
#include <memory>
#include <new>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "io/disk.h"
#include "io/random.h"
#include "storage/sqlite/files.h"
#include "storage/sqlite/guest.h"
#include "storage/sqlite/page.h"

namespace sqlite::inline lockstep_internal {

namespace {

thread_local Call* current_call = nullptr;

// What SQLite allocates for an open file.
struct Handle {
  sqlite3_file base;
  StoreFile* file;  // owned; null after a failed open
};

StoreFile& file_of(sqlite3_file* file) { return *reinterpret_cast<Handle*>(file)->file; }

// Keeps the text for whoever asked SQLite, and gives SQLite its number.
int report(const base::Error& error, int otherwise) {
  if (current_call != nullptr) current_call->note(error);
  return error.code == base::Code::no_space ? SQLITE_FULL : otherwise;
}

io::Disk& disk_of(Store& store) { return current_call == nullptr ? store.disk_now() : current_call->disk(); }

void wait_for_others() {
  if (current_call == nullptr) yield_thread();
  else current_call->wait();
}

struct Location {
  Store* store = nullptr;
  std::string_view file;
};

Location locate(const char* path) {
  const std::string_view text(path);
  const std::size_t slash = text.find('/');
  if (slash == std::string_view::npos) return {};
  return {Store::find(text.substr(0, slash)), text.substr(slash + 1)};
}

// Files (sqlite3_io_methods).

int file_close(sqlite3_file* file) {
  auto* handle = reinterpret_cast<Handle*>(file);
  delete std::exchange(handle->file, nullptr);
  return SQLITE_OK;
}

int file_read(sqlite3_file* file, void* into, int size, sqlite3_int64 offset) {
  const std::span<std::byte> buffer(static_cast<std::byte*>(into), static_cast<std::size_t>(size));
  file_of(file).set_may_wait(current_call == nullptr || current_call->may_wait());
  const base::Result<std::size_t> count = file_of(file).read(static_cast<std::uint64_t>(offset), buffer);
  if (current_call != nullptr && file_of(file).has_waited()) current_call->note_fetched();
  if (!count) return report(count.error(), SQLITE_IOERR_READ);
  if (*count == buffer.size()) return SQLITE_OK;
  std::memset(buffer.data() + *count, 0, buffer.size() - *count);  // SQLite demands it
  return SQLITE_IOERR_SHORT_READ;
}

int file_write(sqlite3_file* file, const void* from, int size, sqlite3_int64 offset) {
  const std::span<const std::byte> data(static_cast<const std::byte*>(from), static_cast<std::size_t>(size));
  // For a page, that includes reading it before, and its checksums.
  constexpr base::Duration kWorkPerKilobyte = std::chrono::microseconds(2);
  if (current_call != nullptr) current_call->pay(size / 1024 * kWorkPerKilobyte);
  const base::Status written = file_of(file).write(static_cast<std::uint64_t>(offset), data);
  if (current_call != nullptr) current_call->order_invocation();
  return written ? SQLITE_OK : report(written.error(), SQLITE_IOERR_WRITE);
}

int file_truncate(sqlite3_file* file, sqlite3_int64 size) {
  const base::Status done = file_of(file).truncate(static_cast<std::uint64_t>(size));
  return done ? SQLITE_OK : report(done.error(), SQLITE_IOERR_TRUNCATE);
}

int file_sync(sqlite3_file* file, int) {
  const base::Status synced = file_of(file).sync();
  if (synced) return SQLITE_OK;
  report(synced.error(), SQLITE_IOERR_FSYNC);
  return SQLITE_IOERR_FSYNC;  // never SQLITE_FULL, which would be tried again
}

int file_size(sqlite3_file* file, sqlite3_int64* size) {
  const base::Result<std::uint64_t> found = file_of(file).size();
  if (!found) return report(found.error(), SQLITE_IOERR_FSTAT);
  *size = static_cast<sqlite3_int64>(*found);
  return SQLITE_OK;
}

// The database file's own locks guard against rollback journals and other processes. In WAL mode the
// connections of one process meet in the shared index alone.
int file_lock(sqlite3_file*, int) { return SQLITE_OK; }
int file_unlock(sqlite3_file*, int) { return SQLITE_OK; }
int file_check_reserved_lock(sqlite3_file*, int* reserved) {
  *reserved = 0;
  return SQLITE_OK;
}

int file_control(sqlite3_file*, int operation, void*) {
  return operation == SQLITE_FCNTL_SIZE_HINT ? SQLITE_OK : SQLITE_NOTFOUND;
}
int file_sector_size(sqlite3_file*) { return static_cast<int>(io::kSectorBytes); }
int file_characteristics(sqlite3_file*) { return SQLITE_IOCAP_POWERSAFE_OVERWRITE; }

int index_map(sqlite3_file* file, int region, int size, int extend, volatile void** out) {
  ASSERT(static_cast<std::size_t>(size) == kIndexRegionBytes);
  StoreFile& opened = file_of(file);
  if (!opened.index_locks().joined) {
    opened.index_locks().joined = true;
    opened.store().join_index();
  }
  *out = opened.store().index_region(region, extend != 0);
  return SQLITE_OK;
}

int index_lock(sqlite3_file* file, int first, int count, int flags) {
  if (current_call != nullptr) current_call->order_invocation();
  StoreFile& opened = file_of(file);
  if ((flags & SQLITE_SHM_UNLOCK) != 0) {
    opened.store().unlock_index(opened.index_locks(), first, count);
    return SQLITE_OK;
  }
  const bool exclusive = (flags & SQLITE_SHM_EXCLUSIVE) != 0;
  return opened.store().lock_index(opened.index_locks(), first, count, exclusive) ? SQLITE_OK : SQLITE_BUSY;
}

void index_barrier(sqlite3_file* file) { file_of(file).store().barrier(); }

int index_unmap(sqlite3_file* file, int) {
  StoreFile& opened = file_of(file);
  if (std::exchange(opened.index_locks().joined, false)) opened.store().leave_index(opened.index_locks());
  return SQLITE_OK;
}

constexpr sqlite3_io_methods kFileMethods = {
    2,  // no memory map
    file_close,  file_read,     file_write,       file_truncate,        file_sync,
    file_size,   file_lock,     file_unlock,      file_check_reserved_lock, file_control,
    file_sector_size, file_characteristics, index_map, index_lock,      index_barrier,
    index_unmap, nullptr,       nullptr};

// The file system (sqlite3_vfs).

int vfs_open(sqlite3_vfs*, const char* name, sqlite3_file* out, int flags, int* out_flags) {
  auto* handle = new (out) Handle{};
  if (name == nullptr || (flags & (SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_WAL)) == 0) return SQLITE_CANTOPEN;
  const Location location = locate(name);
  if (location.store == nullptr) return SQLITE_CANTOPEN;
  Store& store = *location.store;
  const std::string path = store.path(location.file);
  const bool may_create = (flags & SQLITE_OPEN_CREATE) != 0;
  const base::Result<bool> existed = disk_of(store).exists(path);
  if (!existed) return report(existed.error(), SQLITE_CANTOPEN);
  auto file = disk_of(store).open_page_file(path, may_create ? io::Open::create : io::Open::existing);
  if (!file) return report(file.error(), SQLITE_CANTOPEN);
  if ((flags & SQLITE_OPEN_WAL) != 0) handle->file = new WalFile(store, path, std::move(*file), !*existed);
  else handle->file = new MainFile(store, path, std::move(*file));
  handle->base.pMethods = &kFileMethods;
  if (out_flags != nullptr) *out_flags = flags;
  return SQLITE_OK;
}

int vfs_delete(sqlite3_vfs*, const char* name, int) {
  const Location location = locate(name);
  if (location.store == nullptr) return SQLITE_IOERR_DELETE;
  const base::Status removed = disk_of(*location.store).remove(location.store->path(location.file));
  if (removed) return SQLITE_OK;
  if (removed.error().code == base::Code::not_found) return SQLITE_IOERR_DELETE_NOENT;
  return report(removed.error(), SQLITE_IOERR_DELETE);
}

int vfs_access(sqlite3_vfs*, const char* name, int, int* out) {
  *out = 0;
  const Location location = locate(name);
  if (location.store == nullptr) return SQLITE_IOERR_ACCESS;
  const base::Result<bool> found = disk_of(*location.store).exists(location.store->path(location.file));
  if (!found) return report(found.error(), SQLITE_IOERR_ACCESS);
  *out = *found ? 1 : 0;
  return SQLITE_OK;
}

int vfs_full_pathname(sqlite3_vfs*, const char* name, int size, char* out) {
  const std::size_t length = std::strlen(name);
  if (length + 1 > static_cast<std::size_t>(size)) return SQLITE_CANTOPEN;
  std::memcpy(out, name, length + 1);
  return SQLITE_OK;
}

int vfs_randomness(sqlite3_vfs*, int size, char* out) {
  // Without a call SQLite is not about to write anything: zeros will do until the next call reseeds.
  const std::uint64_t seed = current_call == nullptr ? 0 : current_call->seed();
  for (int i = 0; i < size; ++i) {
    const std::uint64_t word = base::mix64(seed, static_cast<std::uint64_t>(i / 8));
    out[i] = static_cast<char>(word >> (8U * static_cast<unsigned>(i % 8)));
  }
  return size;
}

// SQLite would sleep longer and longer; what it waits for takes the other thread a microsecond, once that runs.
int vfs_sleep(sqlite3_vfs*, int microseconds) {
  wait_for_others();
  return microseconds;
}

int vfs_current_time(sqlite3_vfs*, double* days) {
  *days = 2440587.5;  // 1970-01-01, in Julian days
  return SQLITE_OK;
}

int vfs_last_error(sqlite3_vfs*, int, char*) { return 0; }

int vfs_current_time_ms(sqlite3_vfs*, sqlite3_int64* milliseconds) {
  *milliseconds = 210866760000000;  // the same instant
  return SQLITE_OK;
}

sqlite3_vfs make_vfs() {
  sqlite3_vfs vfs{};
  vfs.iVersion = 2;
  vfs.szOsFile = static_cast<int>(sizeof(Handle));
  vfs.mxPathname = 512;
  vfs.zName = "lockstep";
  vfs.xOpen = vfs_open;
  vfs.xDelete = vfs_delete;
  vfs.xAccess = vfs_access;
  vfs.xFullPathname = vfs_full_pathname;
  vfs.xRandomness = vfs_randomness;
  vfs.xSleep = vfs_sleep;
  vfs.xCurrentTime = vfs_current_time;
  vfs.xGetLastError = vfs_last_error;
  vfs.xCurrentTimeInt64 = vfs_current_time_ms;
  return vfs;
}

bool initialise_once() {
  // This fails if the program has already used SQLite.
  if (!needs_memory_statistics()) static_cast<void>(sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0));
  ASSERT(sqlite3_initialize() == SQLITE_OK);
  static sqlite3_vfs vfs = make_vfs();
  ASSERT(sqlite3_vfs_register(&vfs, 0) == SQLITE_OK);
  return true;
}

// SQLite has one generator, and seeds it from the default VFS. That stays the program's, and differs only during a Call.
bool intercept_seeding() {
  sqlite3_vfs* const programs = sqlite3_vfs_find(nullptr);
  static const auto kOriginal = programs->xRandomness;
  programs->xRandomness = [](sqlite3_vfs* self, int size, char* out) {
    return current_call != nullptr ? vfs_randomness(self, size, out) : kOriginal(self, size, out);
  };
  return true;
}

void reseed() {
  if (GuestOfLibrary::exists()) return;
  [[maybe_unused]] static const bool kIsIntercepted = intercept_seeding();
  sqlite3_randomness(0, nullptr);
}

}  // namespace

Call::Call(Store& store, std::string_view purpose, std::uint64_t identity)
    : store_(store), seed_(store.random().draw(purpose, {store.generation().value(), identity})), may_draw_(true), outer_(current_call) {
  current_call = this;
  initialise_library();  // before SQLite does it by itself
  reseed();
}

Call::Call(Store& store) : store_(store), outer_(current_call) { current_call = this; }

Call::~Call() { current_call = outer_; }

Call* Call::current() { return current_call; }

void Call::note(const base::Error& error) {
  if (!error_) error_ = error;
}

void Call::wait() {
  constexpr std::uint64_t kYields = 100;
  constexpr base::Duration kRest = std::chrono::microseconds(200);
  if (++wait_count_ <= kYields) return yield_thread();
  store_.disk_now().rest(kRest);
}

void Call::pay(base::Duration work) {
  if (pace_.slice == base::Duration() || rested_ >= pace_.rest_max) return;
  work_ += work;
  if (work_ < pace_.slice) return;
  const base::Duration rest = pace_.rest_per_work * std::exchange(work_, {});
  store_.disk().rest(rest);
  rested_ += rest;
}

void Call::order_invocation() {
  if (is_invoking_ && !section_) section_.emplace(store_.replay_hook());
}

Invocation::Invocation(Begins begins) {
  if (call_ == nullptr) return;
  ASSERT(!call_->is_invoking_);
  call_->is_invoking_ = true;
  if (begins == Begins::outside_transaction) call_->order_invocation();
}

Invocation::~Invocation() {
  if (call_ == nullptr) return;
  call_->is_invoking_ = false;
  call_->section_.reset();
}

void initialise_library() {
  static const bool done = initialise_once();
  ASSERT(done);
}

}  // namespace sqlite
