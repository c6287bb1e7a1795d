// storage/sqlite/guest.h: keeps stores from changing SQLite for the program around them.
#pragma once

namespace sqlite::inline lockstep_internal {

// While one exists, stores only add their VFS to SQLite. They neither configure it nor seed its generator, so the salts in their files
// differ from run to run. A simulation or a flight recording in the same process is then not deterministic.
class GuestOfLibrary {
 public:
  GuestOfLibrary();
  GuestOfLibrary(const GuestOfLibrary&) = delete;
  GuestOfLibrary& operator=(const GuestOfLibrary&) = delete;
  ~GuestOfLibrary();

  static bool exists();
};

// Stores turn off SQLite's memory statistics, which cost a lock per allocation, but SQLite's heap limits need them. Call this before the first
// store opens if other code in the process may use SQLite.
void keep_memory_statistics();
bool needs_memory_statistics();

// False if the program has configured SQLite for a single thread.
bool allows_threads();

}  // namespace sqlite
