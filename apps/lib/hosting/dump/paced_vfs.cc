#include "apps/lib/hosting/dump/paced_vfs.h"

#include <cstdint>
#include <new>

#include "core/base/assert.h"
#include "io/real/space_reclaimer.h"
#include "storage/sqlite/vfs.h"

namespace hosting::dump::inline lockstep_internal {

namespace {

constexpr int kUnsyncedBytesMax = 1 << 20;

// SQLite allocates it behind each file object of the system's VFS.
struct Pacing {
  sqlite3_io_methods methods{};  // a copy of `system`, but for two of them
  const sqlite3_io_methods* system = nullptr;
  bool is_temporary = false;
  int unsynced_bytes = 0;
};

sqlite3_vfs& system_vfs() {
  static sqlite3_vfs* const vfs = sqlite3_vfs_find("unix");
  ASSERT(vfs != nullptr);
  return *vfs;
}

Pacing* pacing_of(sqlite3_file* file) { return reinterpret_cast<Pacing*>(reinterpret_cast<char*>(file) + system_vfs().szOsFile); }

int sync_data(sqlite3_file* file) { return file->pMethods->xSync(file, SQLITE_SYNC_NORMAL | SQLITE_SYNC_DATAONLY); }

int write_paced(sqlite3_file* file, const void* data, int size, sqlite3_int64 offset) {
  Pacing& pacing = *pacing_of(file);
  if (const int written = pacing.system->xWrite(file, data, size, offset); written != SQLITE_OK) return written;
  pacing.unsynced_bytes += size;
  if (pacing.unsynced_bytes < kUnsyncedBytesMax) return SQLITE_OK;
  pacing.unsynced_bytes = 0;
  return sync_data(file);
}

int close_paced(sqlite3_file* file) {
  const Pacing& pacing = *pacing_of(file);
  sqlite3_int64 size = 0;
  if (pacing.is_temporary && pacing.system->xFileSize(file, &size) == SQLITE_OK) {
    io::real::shorten_in_steps(static_cast<std::uint64_t>(size), [&](std::uint64_t shorter) {
      return pacing.system->xTruncate(file, static_cast<sqlite3_int64>(shorter)) == SQLITE_OK && sync_data(file) == SQLITE_OK;
    });
  }
  file->pMethods = pacing.system;
  return pacing.system->xClose(file);
}

int open_paced(sqlite3_vfs* /*vfs*/, const char* name, sqlite3_file* file, int flags, int* out_flags) {
  if (const int opened = system_vfs().xOpen(&system_vfs(), name, file, flags, out_flags); opened != SQLITE_OK) return opened;
  Pacing& pacing = *new (pacing_of(file)) Pacing{*file->pMethods, file->pMethods, (flags & SQLITE_OPEN_DELETEONCLOSE) != 0};
  pacing.methods.xWrite = write_paced;
  pacing.methods.xClose = close_paced;
  file->pMethods = &pacing.methods;
  return SQLITE_OK;
}

}  // namespace

sqlite3_vfs& paced_vfs() {
  static sqlite3_vfs vfs{};
  if (vfs.zName != nullptr) return vfs;
  sqlite::initialise_library();
  vfs = system_vfs();
  ASSERT(vfs.szOsFile % static_cast<int>(alignof(Pacing)) == 0);
  vfs.zName = "lockstep-paced";
  vfs.szOsFile += static_cast<int>(sizeof(Pacing));
  vfs.xOpen = open_paced;
  sqlite3_vfs_register(&vfs, 0);
  return vfs;
}

}  // namespace hosting::dump
