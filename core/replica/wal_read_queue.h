// core/replica/wal_read_queue.h: entries that only the disk still has, on their way back for members that lag.
//
// One read at a time, for each member in turn. Raft asks for the next ones when it has sent these.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/raft/raft.h"
#include "storage/wal/wal.h"

namespace replica {

class WalReadListener {
 public:
  virtual void on_recalled(const raft::Recalled& recalled) = 0;  // on a turn of its own

 protected:
  ~WalReadListener() = default;
};

class WalReadQueue final : private wal::EntryReader {
 public:
  // `bytes_max`: of entries in one answer.
  WalReadQueue(WalReadListener& listener, std::uint64_t bytes_max) : listener_(listener), bytes_max_(bytes_max) {}

  // `log` is the same each time, and outlives what was asked.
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
    listener_.on_recalled(recalled);
  }

  WalReadListener& listener_;
  const std::uint64_t bytes_max_;
  wal::Wal* log_ = nullptr;
  std::map<base::MemberId, base::LogIndex> asked_;
  raft::Recall reading_;
};

}  // namespace replica
