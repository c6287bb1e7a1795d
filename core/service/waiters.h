// core/service/waiters.h: the calls on this member whose handlers wait for a condition.
//
//   parked -> notified -> woken (it tries its handler again) -> parked, or gone
//
// A notification may satisfy any number of the calls, or none. If all tried at once, all would find the same new job and propose an entry
// for it. So only as many are woken at a time as there were notifications, and the next is woken when one of them is done.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/base/intrusive_list.h"

namespace service {

class Waiters;

class Waiter : public base::ListNode<Waiter> {
 public:
  // The waiter must park again or leave, on a later turn. It must not call Waiters from here.
  virtual void on_woken() = 0;

 protected:
  virtual ~Waiter() = default;  // never through this type

 private:
  friend class Waiters;
  std::string condition_;  // empty: it does not wait
  bool is_woken_ = false;
  std::uint64_t session_ = 0;
};

class Waiters {
 public:
  // `session` may be 0.
  void park(Waiter& waiter, std::string condition, std::uint64_t session);
  // No effect on a waiter that is not parked or woken.
  void leave(Waiter& waiter);

  void notify(const std::string& condition);
  // Wakes the session's calls, because an earlier attempt of one may have been executed through another member.
  void wake_session(std::uint64_t session);
  void notify_all();
  // Wakes all at once.
  void wake_all();
  std::size_t size() const { return size_; }

 private:
  struct Line {
    base::IntrusiveList<Waiter> parked;
    base::IntrusiveList<Waiter> notified;
    std::size_t woken = 0;
    std::size_t notifications = 0;  // that no woken call has used yet
  };

  static void wake(Line& line, Waiter& waiter);
  static void wake_next(Line& line);

  std::map<std::string, Line> lines_;  // by condition; none is empty
  std::multimap<std::uint64_t, Waiter*> by_session_;
  std::size_t size_ = 0;
};

}  // namespace service
