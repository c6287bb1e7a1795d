// core/service/state/outcome_applier.h: the one way in which a command changes the applied state. It runs no code of the service's author.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>

#include "core/base/result.h"
#include "core/service/outcome.h"
#include "core/service/state/observers.h"
#include "core/service/state/store.h"
#include "io/budget.h"

namespace service::inline lockstep_internal {

// Called from within the machine, which is not reentrant.
class MachineListener {
 public:
  virtual void on_changed(TableId table, std::string_view key, bool is_put) = 0;
  virtual void on_notified(std::string_view condition) = 0;
  // The session has executed a write, or has ended. The ID of an idempotency key counts as a session (Command::retry_id).
  virtual void on_session_changed(std::uint64_t session) = 0;
  // See EntryReports::refused_bytes.
  virtual void on_refused_for_room(std::size_t bytes) = 0;
  virtual void on_applied() = 0;
  // Any handler may now have another result: a snapshot was installed, or the version has risen.
  virtual void on_all_changed() = 0;

 protected:
  ~MachineListener() = default;
};

class OutcomeApplier {
 public:
  // Both references outlive it. `build` is this member's.
  OutcomeApplier(const Schema& schema, io::Budget& budget, std::uint64_t build) : schema_(schema), budget_(budget), build_(build) {}

  // Changes the rows, the header and the schema, and notifies the listener. The caller writes the header. An error means that the outcome
  // is malformed, and the member must stop. Requires: the store has the outcome's write count.
  base::Status apply(Store& store, const LoggedOutcome& outcome, bool is_from_leader);

  // The listener may be null, and the observers empty.
  void set_listener(MachineListener* listener) { listener_ = listener; }
  MachineListener* listener() const { return listener_; }
  void set_change_observer(ChangeObserver on_change) { on_change_ = std::move(on_change); }
  const ChangeObserver& change_observer() const { return on_change_; }
  void set_key_observer(std::function<void(TableId, std::string_view key)> on_key) { on_key_ = std::move(on_key); }
  void check_changed_keys() { checks_keys_ = true; }

 private:
  struct Change {
    LoggedChange logged;
    RowParts parts;
  };

  base::Result<std::size_t> apply_some(Store& store, std::string_view& changes, bool is_from_leader);
  base::Status apply_change(Store& store, TableId table, const Change& change, bool is_from_leader);
  base::Status follow_change(Store& store, TableId table, const RowParts& parts, bool is_put);
  void notify(const LoggedOutcome& outcome);

  const Schema& schema_;
  io::Budget& budget_;
  const std::uint64_t build_;
  MachineListener* listener_ = nullptr;
  ChangeObserver on_change_;
  std::function<void(TableId, std::string_view key)> on_key_;
  bool checks_keys_ = false;
  // Those of apply_some().
  std::array<Change, RowCache::kPrefetchedMax> changes_;
  std::array<RowCache::Key, RowCache::kPrefetchedMax> keys_;
};

}  // namespace service
