// sim/etcd/kv/store_oracle.h: the rows that a member leaves on its disk are those that the log made.
//
// Of the entries that the store says it has applied, every row stands there that compaction has to leave, byte for byte,
// a delete exactly at the compacted revision too; no row stands there that nobody wrote; and what compaction made
// superfluous is gone, when there was time enough for that. Of leases those stand there that were granted and not revoked, with what
// their last checkpoint says; of users, roles, the switch of authentication and alarms what the log made of them. No answer to a client shows
// all of it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/ids.h"
#include "sim/etcd/model/lease_log.h"
#include "sim/etcd/model/model.h"
#include "sim/etcd/model/user_records.h"
#include "sim/node/quota/alarm_log.h"
#include "storage/sqlite/backend.h"

namespace sim::etcd::inline lockstep_internal {

// The rows of a store, as they are read.
class StoredRows final : public sqlite::RowVisitor {
 public:
  static constexpr std::string_view kName = "store";

  void on_row(const sqlite::RowView& row) override;
  // Empty: they are what the log made, up to this position.
  enum class Removal : std::uint8_t { under_way, over };
  std::string difference(const Model& model, ModelPosition position, Removal removal) const;
  // The same of the leases, after this entry.
  std::string difference(const LeaseLog& log, base::LogIndex applied) const;
  std::string difference(const UserModel& users) const { return malformed_.empty() ? users_.difference(users) : malformed_; }
  std::string difference(const ModelAlarms& alarms) const;

 private:
  struct Stored {
    bool is_tombstone = false;
    std::string record;
  };
  struct StoredLease {
    std::int64_t granted_ttl = 0;
    std::int64_t remaining_ttl = 0;
  };
  static std::string time_of(const StoredLease& lease);
  void on_lease_row(const sqlite::RowView& row);
  void on_user_row(const sqlite::RowView& row);
  void on_alarm_row(const sqlite::RowView& row);

  std::map<std::pair<std::int64_t, std::int64_t>, Stored> keys_;  // by main and sub revision
  std::map<std::int64_t, StoredLease> leases_;  // by id
  UserRecords users_;
  ModelAlarms alarms_;
  std::optional<std::int64_t> compacted_;
  std::string malformed_;
};

}  // namespace sim::etcd
