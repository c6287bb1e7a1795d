// core/service/state/observers.h: how the process around a service sees its handlers run.
//
// A HandlerWatch knows which of the user's functions a thread is in, in case the process dies there. The daemon's watch then names the
// handler in the log, and writes its crash record. The simulator's watch also makes handlers crash.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/service/crash/applied_note.h"
#include "core/service/crash/record.h"

namespace service::inline lockstep_internal {

struct RunningHandler {
  std::string_view kind;  // `write`, `read`, `timer` and so on
  std::string_view name;  // the name of the method, table, hook or gauge
  std::string_view caller = {};
  base::LogIndex entry = {};                                  // for which it runs; 0: outside the log
  std::string_view key = {};                                  // set for a timer or a task
  std::string (*key_text)(std::string_view bytes) = nullptr;  // null: it has no key
  bool may_block = false;                                     // it runs on a thread of its own
  std::optional<CrashRecord> record = {};                     // to write if the process dies here; none in a committed entry
  HandlerRole role = HandlerRole::uncalled;
  std::string_view request = {};  // set for a method
  bool sees_caller = true;
  std::uint64_t work = 0;  // Work::id
  std::uint64_t step = 0;  // its position among the handlers of the entry
};

class HandlerWatch {
 public:
  virtual ~HandlerWatch() = default;
  // Any thread may call these, in pairs that do not nest. `handler` lives until leave().
  virtual void enter(const RunningHandler& handler) = 0;
  virtual void leave() = 0;
  // The loop calls the others. The large outcome of this place is on its way through the log; nullopt: it is applied, or dropped.
  virtual void set_storing(const std::optional<CrashRecord>& /*place*/) {}
  // The store reads a row, and may wait for its disk. That time is not the handler's.
  virtual void set_reading(bool /*is_reading*/) {}
  // Returns what RunningNote::is_suspect() says about this delivery.
  virtual bool is_suspect(const CrashRecord& /*delivery*/) { return false; }
  // It outlives the member. Null: no replay is checked.
  virtual AppliedNote* applied_note() { return nullptr; }
  // The member's state has this stored schema, as text. Empty: it has none.
  virtual void on_schema(const std::string& /*schema*/) {}
  // The member stops, and does not wait for the handlers that may block.
  virtual void on_stopping() {}
};

// Its lifetime is one run of a handler.
class WatchedHandler {
 public:
  // `watch` may be null.
  WatchedHandler(HandlerWatch* watch, const RunningHandler& handler) : watch_(watch), handler_(handler) {
    if (watch_ != nullptr) watch_->enter(handler_);
  }
  WatchedHandler(const WatchedHandler&) = delete;
  WatchedHandler& operator=(const WatchedHandler&) = delete;
  ~WatchedHandler() {
    if (watch_ != nullptr) watch_->leave();
  }

 private:
  HandlerWatch* const watch_;
  const RunningHandler handler_;
};

// Sees what `upgrade check` reports about a handler that fails.
class WorkObserver {
 public:
  // `table` is the ID of one that the service has declared.
  virtual void on_read(std::size_t table, std::string_view key) = 0;
  // A handler that no client has called has ended. `error` is null unless it has failed.
  virtual void on_work(const RunningHandler& handler, const std::string* error) = 0;

 protected:
  ~WorkObserver() = default;
};

// Sees each change that an entry applies. An erased row has no value.
using ChangeObserver = std::function<void(const std::string& table, std::string_view key, std::optional<std::string_view> value)>;

}  // namespace service
