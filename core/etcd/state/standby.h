// core/etcd/state/standby.h: the replicated state of a standby cluster, which is one row of the bucket `members`.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "core/api/standby.pb.h"
#include "core/base/result.h"
#include "core/node/parse.h"
#include "storage/sqlite/backend.h"

namespace etcd::inline lockstep_internal {

namespace standby = ::lockstep::standby;

class Standby {
 public:
  static constexpr std::uint64_t kRow = (std::uint64_t{1} << 62U) - 2;

  explicit Standby(sqlite::Backend& backend) : backend_(backend) {}

  // Called while the store opens. loaded() reports an invalid row.
  void on_row(const sqlite::RowView& row) {
    hash_ = hash(row);
    if (node::parse(state_, row.value) && state_.revision() > 0 && state_.revision() <= state_.last_main()) return;
    status_ = base::fail(base::Code::damaged, "the standby record in the bucket `members` is not valid");
  }
  base::Status loaded() const { return status_; }

  const standby::State& state() const { return state_; }
  // Only the source may change keys, leases and users.
  bool is_active() const { return state_.phase() != standby::NONE && state_.phase() != standby::PROMOTED; }

  // Call it within an entry.
  void set(standby::State state) {
    state_ = std::move(state);
    sqlite::Row row{sqlite::Bucket::members, kRow, 0, 0, state_.SerializeAsString()};
    const std::optional<base::Hash128> replaced = std::exchange(hash_, hash(row));
    backend_.put(std::move(row), replaced ? &*replaced : nullptr);
  }

 private:
  sqlite::Backend& backend_;
  standby::State state_;
  std::optional<base::Hash128> hash_;  // the hash of the row, if there is one
  base::Status status_;
};

}  // namespace etcd
