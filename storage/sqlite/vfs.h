// storage/sqlite/vfs.h: SQLite's view of a member's disk.
//
// One sqlite3_vfs serves the process and is its default one, because SQLite seeds its generator from the
// default. A path is `<store name>/<file>`; the name leads to the member's disk (shm.h). The clock stands
// still, and chance comes from the named draw of the call under way. Only database
// and `-wal` files can be opened: nothing here ever needs a rollback journal or a temporary file.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "core/base/result.h"
#include "storage/sqlite/shm.h"

namespace sqlite::inline lockstep_internal {

// After each slice of work, a job rests for a multiple of it. With a zero it never does.
struct Pace {
  base::Duration slice{};
  std::int64_t rest_per_work = 0;
  base::Duration rest_max{};  // in all, because the loop cannot make a running job hurry
};

// What this thread does with SQLite at the moment. Everything that may reach the disk happens within one:
// it supplies chance to SQLite and keeps the first error of the disk, of which SQLite passes on only a number.
class Call {
 public:
  // A job, whose draws are named {generation, identity} under `purpose`. SQLite's generator starts afresh.
  Call(Store& store, std::string_view purpose, std::uint64_t identity);
  // Reading draws nothing.
  explicit Call(Store& store);
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;
  ~Call();

  const std::optional<base::Error>& error() const { return error_; }

  // From here on a read that would have to wait for the device fails as `unavailable`.
  void refuse_to_wait() { may_wait_ = false; }
  // How many pages the device had to bring since the last call.
  std::uint64_t take_fetched() { return std::exchange(fetched_, 0); }

  // Only a job may rest.
  void set_pace(const Pace& pace) { pace_ = pace; }
  // Work has fixed prices, as in the loop's budget, so that a job rests at the same places in every world.
  void pay(base::Duration work);
  base::Duration rested() const { return rested_; }

  // For the VFS.
  static Call* current();
  // A job may wait for what the system lacks at the moment, the loop may not.
  io::Disk& disk() { return may_draw_ ? store_.disk() : store_.disk_now(); }
  // Another thread is about to let go of what this one wants, and may have to get a processor first. There is no limit to how often: who
  // waits longest on a busy machine has done nothing wrong.
  void wait();
  void note(const base::Error& error);
  bool may_wait() const { return may_wait_; }
  // A page came from the device, since memory did not have it.
  void note_fetched() { ++fetched_; }
  std::uint64_t seed() const { return seed_; }
  // SQLite may use the header of the shared index from here to the end of the Invocation.
  void order_invocation();

 private:
  friend class Invocation;
  Store& store_;
  std::uint64_t seed_ = 0;
  bool is_invoking_ = false;
  std::optional<io::OrderedSection> section_;
  bool may_draw_ = false;
  bool may_wait_ = true;
  std::optional<base::Error> error_;
  std::uint64_t wait_count_ = 0;
  std::uint64_t fetched_ = 0;
  Pace pace_;
  base::Duration work_{};  // since the last rest
  base::Duration rested_{};
  Call* const outer_;
};

// One function of SQLite's, within a Call. Threads read and write the header of the shared index without a lock, and what they see there
// decides which pages they read. So a recording has to know their order (io/replay_hook.h).
//
// SQLite uses that header when a transaction begins, and in a checkpoint. Within a transaction it does so only after it has taken a lock or
// written to a file. So most steps need no section, and the loop reads rows while a job writes others.
class Invocation {
 public:
  enum class Begins : bool { outside_transaction, within_transaction };
  explicit Invocation(Begins begins = Begins::outside_transaction);
  Invocation(const Invocation&) = delete;
  Invocation& operator=(const Invocation&) = delete;
  ~Invocation();

 private:
  Call* const call_ = Call::current();  // null where a transaction only ends
};

// Registers the VFS, which never becomes the default one; once per process, before the first connection.
void initialise_library();

}  // namespace sqlite
