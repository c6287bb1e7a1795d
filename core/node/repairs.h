// core/node/repairs.h: the modes, causes and steps of self-repair (docs/operating/repair.md), and a member's past repairs.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"

namespace node::inline lockstep_internal {

// The values of --self-repair.
enum class RepairMode : std::uint8_t {
  off,
  store,  // the store, and WAL segments that the member no longer needs
  all,    // also a lost or damaged WAL, under a new member ID
};

enum class RepairCause : std::uint8_t { store, divergence, wal_segment, wal, empty };
inline constexpr int kRepairCauseCount = 5;
// Returns the cause as it appears in file names and metric labels.
std::string_view to_text(RepairCause cause);

// A step that changes files is reported once it is durable, except that a running member reports wal_dropped earlier.
enum class RepairStep : std::uint8_t {
  store_damaged,  // the member stops using its store, or starts without it
  store_fenced,
  store_quarantined,
  store_replaced,
  wal_damaged,
  wal_dropped,
  id_drawn,
  id_replaced,
  replacement_proposed,  // by the leader
  promotion_proposed,    // by the leader
};
std::string_view to_text(RepairStep step);

struct RepairRecord {
  std::uint64_t number = 0;   // counts from 1 in each data directory
  std::uint64_t seconds = 0;  // when the repair began, in Unix time
  RepairCause cause = RepairCause::store;
  base::MemberId member;      // the damaged one
  std::uint64_t subject = 0;  // the generation of the store, the number of the WAL segment, or the new member ID
  bool is_pending = false;    // the new member ID has no WAL yet
  std::string reason = {};    // for the operator; may be empty
  friend bool operator==(const RepairRecord&, const RepairRecord&) = default;
};

// The record that fences this store of the member, or null.
const RepairRecord* find_fence(const std::vector<RepairRecord>& records, base::MemberId member, base::StoreGeneration store);
// Returns whether the record's time is within 24 hours of `now`. That includes later records, because the wall clock may have been set
// back.
bool is_recent(const RepairRecord& record, base::WallTime now);
std::uint64_t unix_seconds(base::WallTime time);

// What a running member needs of its self-repair.
class Repairs {
 public:
  // Returns the records, the oldest first.
  virtual const std::vector<RepairRecord>& records() const = 0;
  // The mode allows a repair, and the limit on repeated repairs is not reached.
  virtual bool may_repair() const = 0;
  virtual bool has_diverged_recently() const = 0;
  // A majority of the voters has another state. The member stops serving, and replaces its store.
  virtual void fence_diverged(const std::string& reason) = 0;
  virtual void on_step(RepairStep step) = 0;

 protected:
  ~Repairs() = default;
};

}  // namespace node
