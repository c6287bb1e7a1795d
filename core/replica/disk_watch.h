// core/replica/disk_watch.h: whether this member's disk still gets anywhere.
//
// A leader's heartbeats need no disk, so one whose log write never ends would lead for good and answer nobody: what it hears
// committed it must not apply before it has it itself. Somebody else shall lead.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "core/base/ids.h"
#include "core/base/intrusive_list.h"

namespace replica::inline lockstep_internal {

class DiskWatch {
 public:
  // Other work on the same disk (record_jobs.h). It is watched until it is destroyed.
  struct Jobs : base::ListNode<Jobs> {
    std::optional<std::uint32_t> busy_ticks;  // since the current job began; nullopt: there is none
  };

  explicit DiskWatch(std::uint32_t election_ticks) : election_ticks_(election_ticks) {}

  void add(Jobs& jobs) { jobs_.push_back(jobs); }

  // Once a tick. `write` is the log write that is under way, 0 for none; `is_refusing`: proposals are refused at the gate, and the store has
  // not all that is committed; `durable`: of the store. False: the disk has got nowhere for an election timeout or more.
  bool tick(std::uint64_t write, bool is_refusing, const base::StoreMark& durable) {
    write_ticks_ = write != 0 && write == write_ ? write_ticks_ + 1 : 0;
    write_ = write;
    // Nor is anything written while the log is full, and full it stays as long as the store gets nowhere.
    refusing_ticks_ = is_refusing && durable == durable_ ? refusing_ticks_ + 1 : 0;
    durable_ = durable;
    std::uint32_t slowest_ticks = refusing_ticks_;
    for_each_busy([&slowest_ticks](std::uint32_t& ticks) { slowest_ticks = std::max(slowest_ticks, ++ticks); });
    return write_ticks_ < election_ticks_ && slowest_ticks < kStoreElections * election_ticks_;
  }
  // Somebody else is to lead: for the same again it has as long as before.
  void reset() {
    write_ticks_ = refusing_ticks_ = 0;
    for_each_busy([](std::uint32_t& ticks) { ticks = 0; });
  }

 private:
  static constexpr std::uint32_t kStoreElections = 3;  // a store may be slow for a while, so this takes longer

  template <typename Visit>
  void for_each_busy(const Visit& visit) {
    base::IntrusiveList<Jobs> unvisited;
    unvisited.take_all(jobs_);
    while (!unvisited.is_empty()) {
      Jobs& jobs = unvisited.pop_front();
      if (jobs.busy_ticks) visit(*jobs.busy_ticks);
      jobs_.push_back(jobs);
    }
  }

  const std::uint32_t election_ticks_;
  base::IntrusiveList<Jobs> jobs_;
  std::uint64_t write_ = 0;           // the one that was under way at the last tick
  std::uint32_t write_ticks_ = 0;     // for how many ticks it has been
  base::StoreMark durable_;           // at the last tick
  std::uint32_t refusing_ticks_ = 0;  // for how many ticks that has been so, with proposals refused meanwhile
};

}  // namespace replica
