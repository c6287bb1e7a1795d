// core/service/request/waiters.h: the calls and streams on this member that wait for a change of what their handlers have read (read_set.h).
//
//   parked -> notified -> woken (it runs its handler again) -> parked, or gone
//
// Invariant: a waiter that was parked before a change in its read set is woken after that change.
//
// Waiters with the same read set form a *line*. A change may satisfy any number of a line's writes, or none. If all tried at once, all
// would find the same new job and propose an entry for it. So only as many are woken at a time as there were new rows or notifications, and
// the next is woken when one of them is done. But one row may satisfy thousands, such as a count of tokens. So the number also grows
// while the woken writes succeed. Reads have lines of their own, which are woken in batches to keep turns short.
//
// A change first only marks the ranges that contain its key. Their lines are notified when its entry ends, in as many turns as that needs.
// So an entry costs its changes plus the lines, and not their product.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/intrusive_list.h"
#include "core/node/range_index.h"
#include "core/service/state/read_set.h"
#include "io/loop.h"
#include "io/slice.h"

namespace service::inline lockstep_internal {

class Waiters;
struct WaitLine;

class Waiter : public base::ListNode<Waiter> {
 public:
  // The waiter must park again or leave, on a later turn. It must not call Waiters from here.
  virtual void on_woken() = 0;

 protected:
  virtual ~Waiter() = default;  // never through this type

 private:
  friend class Waiters;
  WaitLine* line_ = nullptr;  // null: it does not wait
  bool is_woken_ = false;
  std::uint64_t session_ = 0;
};

struct WaitRange;
// Ties a line to one range of its read set.
struct WaitLink : base::ListNode<WaitLink> {
  WaitLine* line = nullptr;
  WaitRange* range = nullptr;
};
// While any of its links is due, it is in the list of changed ranges.
struct WaitRange : node::RangeNode<WaitRange>, base::ListNode<WaitRange> {
  base::IntrusiveList<WaitLink> links;
  base::IntrusiveList<WaitLink> due;  // whose lines have yet to be notified
  std::size_t new_count = 0;          // of the rows and notifications for which they are due
};
struct WaitLine {
  std::string_view name;  // the kind of its waiters, and the encoded read set
  std::vector<WaitLink> links;
  base::IntrusiveList<Waiter> parked;
  base::IntrusiveList<Waiter> notified;
  std::size_t woken = 0;
  std::size_t notifications = 0;  // that no woken call has used yet
  std::size_t streak = 0;         // the woken calls that have left since one has parked again
};

class Waiters final {
 public:
  enum class Kind : char { read = 'r', write = 'w' };

  // Both references outlive it. Once the read sets need `exact_bytes_max`, further ones become coarse.
  Waiters(io::Loop& loop, const Limits& limits, std::size_t exact_bytes_max)
      : loop_(loop), limits_(limits), exact_bytes_max_(exact_bytes_max) {}

  // `reads` is an encoded ReadSet. `session` may be 0.
  void park(Waiter& waiter, Kind kind, std::string_view reads, std::uint64_t session = 0);
  // No effect on a waiter that is not parked or woken.
  void leave(Waiter& waiter);

  // These are called while an entry is applied.
  void on_changed(TableId table, std::string_view key, bool is_put);
  void on_notified(std::string_view condition);
  void on_entry_end();
  // Wakes the session's calls, because an earlier attempt of one may have been executed through another member.
  void wake_session(std::uint64_t session);
  // Wakes all waiting calls, spread over the next turns.
  void notify_all();

  std::size_t size() const { return size_; }
  // About the memory of the read sets.
  std::size_t bytes() const { return bytes_; }

 private:
  // An entry may mark so many ranges, which takes one share of a turn, and a few more for each of its changes.
  static constexpr std::int64_t kMarksPerEntry = 30'000;

  WaitLine& line_of(Kind kind, std::string_view reads);
  WaitLine* detach(Waiter& waiter, bool has_left);
  void erase_if_empty(WaitLine& line);
  void mark_ranges(bool counts);
  void notify_some();
  void sweep(const io::Slice& slice);
  void notify(WaitLine& line, std::size_t new_count);
  void wake(Waiter& waiter);
  void wake_next(WaitLine& line);

  io::Loop& loop_;
  const Limits& limits_;
  const std::size_t exact_bytes_max_;
  node::RangeIndex<WaitRange> ranges_;
  base::IntrusiveList<WaitRange> changed_;
  std::map<std::string, WaitLine, std::less<>> lines_;  // by name; none is empty
  std::multimap<std::uint64_t, Waiter*> by_session_;
  std::size_t size_ = 0;
  std::size_t bytes_ = 0;
  std::string key_;                           // the wake key that has changed
  std::int64_t marks_left_ = kMarksPerEntry;  // negative: this entry has notified all lines instead
  std::optional<std::string> swept_to_;       // notify_all() continues with the lines from this name on
  bool sweeps_again_ = false;                 // and then begins anew
  io::EndOfTurn hook_{[this] { notify_some(); }};
};

}  // namespace service
