#include "storage/sqlite/guest.h"

#include <sqlite3.h>

#include <atomic>

namespace sqlite::inline lockstep_internal {

namespace {

std::atomic<int> guest_count = 0;
std::atomic<bool> keeps_statistics = false;

}  // namespace

GuestOfLibrary::GuestOfLibrary() { ++guest_count; }
GuestOfLibrary::~GuestOfLibrary() { --guest_count; }

bool GuestOfLibrary::exists() { return guest_count > 0; }

void keep_memory_statistics() { keeps_statistics = true; }
bool needs_memory_statistics() { return keeps_statistics || GuestOfLibrary::exists(); }

bool allows_threads() {
  sqlite3* probe = nullptr;
  const bool is_open = sqlite3_open_v2(":memory:", &probe, SQLITE_OPEN_READWRITE | SQLITE_OPEN_FULLMUTEX, nullptr) == SQLITE_OK;
  const bool has_no_mutex = is_open && sqlite3_db_mutex(probe) == nullptr;
  sqlite3_close(probe);
  return !has_no_mutex;
}

}  // namespace sqlite
