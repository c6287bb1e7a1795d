// sim/service/replay.h: applies the committed log to a model, with a simple implementation of sessions, the clock and timers.
//
// It shares only the encoding of commands with core/service.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/log_entry.h"
#include "core/service/command.h"
#include "lockstep/definition.h"
#include "sim/service/model.h"

namespace sim::service {

class Replay final : private Step {
 public:
  struct Timer {
    std::string table;
    std::string key;
    base::LogIndex since;  // the entry from which the duration counts
    lockstep::Duration duration{};
    lockstep::Time deadline;
  };
  using Timers = std::map<std::pair<std::string, std::string>, Timer>;  // by table and key

  enum class Fate : std::uint8_t { other_entry, executed, repeated, superseded, waited, without_session };
  struct Effect {
    Fate fate = Fate::other_entry;
    const lockstep::detail::Method* method = nullptr;  // of a call
    std::string request = {};                          // of a call
    std::optional<Answer> answer = {};                 // if it was executed
    std::vector<Timer> fired = {};
    std::string problem = {};  // not empty: no correct cluster commits this entry
  };

  // `definition` outlives it.
  Replay(const lockstep::detail::Definition& definition, std::unique_ptr<Model> model)
      : definition_(definition), model_(std::move(model)) {}

  // Call it for every entry, in order.
  Effect apply(const base::Entry& entry);

  const Model& model() const { return *model_; }
  const Timers& timers() const { return timers_; }
  // The rows of the service's tables and of the framework's. Those of sessions have no values.
  Rows rows() const;

 private:
  struct Session {
    lockstep::Duration timeout{};
    base::LogIndex used_by;
    lockstep::Time used_at;
    std::uint64_t sequence = 0;
  };

  std::uint64_t index() const override { return write_count_ + 1; }
  void set_timer(std::string table, std::string key, lockstep::Duration after) override;
  void cancel_timer(const std::string& table, const std::string& key) override { timers_.erase({table, key}); }

  Effect call(const ::service::Command& command);
  std::vector<Timer> tick(std::uint64_t count_max);
  void open_session(std::uint64_t id, lockstep::Duration timeout);
  void set_session_timer(const std::string& key);

  const lockstep::detail::Definition& definition_;
  const std::unique_ptr<Model> model_;
  base::EntryId entry_;                      // the newest
  std::optional<base::Instant> last_stamp_;  // in the term of `entry_`
  lockstep::Time now_;
  std::uint64_t write_count_ = 0;
  Timers timers_;
  std::map<std::string, Session> sessions_;  // by encoded ID
};

}  // namespace sim::service
