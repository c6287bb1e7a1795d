// core/replica/wal_read_queue.h: reads entries that are no longer in memory back from the WAL, for lagging followers.
//
// One read runs at a time, and followers take turns. Raft requests the next entries after it has sent the previous ones.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/raft/raft.h"
#include "io/callback.h"
#include "storage/wal/wal.h"

namespace replica::inline lockstep_internal {

class WalReadQueue final : private wal::EntryReader {
 public:
  using OnRecalled = io::CallbackOf<void(const raft::Recalled& recalled)>;  // called on a separate turn
  // `bytes_max` limits the entries of one read.
  WalReadQueue(OnRecalled on_recalled, std::uint64_t bytes_max) : on_recalled_(on_recalled), bytes_max_(bytes_max) {}

  // `log` must be the same in each call, and must outlive the read.
  void ask(const raft::Recall& recall, wal::Wal& log) {
    log_ = &log;
    asked_[recall.peer] = recall.first;
    if (!log.is_reading()) read_next();
  }

 private:
  void read_next() {
    auto next = asked_.upper_bound(reading_.peer);
    if (next == asked_.end()) next = asked_.begin();
    if (next == asked_.end()) return;
    reading_ = {next->first, next->second};
    asked_.erase(next);
    log_->read(reading_.first, bytes_max_, *this);
  }
  void on_entries(std::vector<base::Entry> entries) override {
    const raft::Recalled recalled{reading_.peer, reading_.first, std::move(entries)};
    read_next();
    on_recalled_(recalled);
  }

  const OnRecalled on_recalled_;
  const std::uint64_t bytes_max_;
  wal::Wal* log_ = nullptr;
  std::map<base::MemberId, base::LogIndex> asked_;
  raft::Recall reading_;
};

}  // namespace replica
