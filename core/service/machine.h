// core/service/machine.h: a service as a node's state machine. It runs the handlers.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/node/state/machine.h"
#include "core/service/change_history.h"
#include "core/service/command.h"
#include "core/service/store.h"
#include "core/service/transaction.h"

namespace service {

// An answer (core/node/answer.h) that begins with this byte means that the handler waits for the condition that follows.
inline constexpr char kWaitAnswer = '\xff';

// Called from within the machine, which is not reentrant.
class MachineListener {
 public:
  virtual void on_notified(const std::string& condition) = 0;
  // The session has executed a write, or has ended.
  virtual void on_session_changed(std::uint64_t session) = 0;
  virtual void on_applied() = 0;
  // A snapshot was installed, so the listener has missed calls.
  virtual void on_replaced() = 0;

 protected:
  ~MachineListener() = default;
};

class Machine final : public node::Machine {
 public:
  // `schema` outlives it.
  Machine(const io::World& world, sqlite::BackendOptions options, const Schema& schema, node::Level understood);

  void set_listener(MachineListener* listener) { listener_ = listener; }
  const Schema& schema() const { return schema_; }
  const Header& header() const { return store().header(); }
  const Tables& tables() const { return store().tables(); }
  // nullopt if no timer is set, or if an alarm keeps timers from firing.
  std::optional<lockstep::Time> next_deadline() const;
  std::string recent_changes(base::LogIndex after) const { return history_.excerpt(after, applied(), schema_, tables()); }

  // Errors of the next three are the disk's, and the member must stop.

  // Runs a read handler, and returns its answer.
  base::Result<std::string> read(std::size_t method, std::string_view request, std::string_view caller);
  struct Trial {
    std::optional<std::string> waits_for;
    bool adds_rows = false;
  };
  // Finds out what a call would do now, and changes nothing.
  base::Result<Trial> try_call(std::string_view command, std::string_view caller);
  // nullopt if the gauge's function fails.
  base::Result<std::optional<double>> measure(const lockstep::detail::Gauge& gauge);

  // node::Machine
  node::Level level_of_command(std::uint8_t kind) const override;
  std::string_view name_of_command(std::uint8_t kind) const override;
  std::uint64_t key_count() const override { return tables().row_count(); }
  base::Result<std::optional<node::ErrorId>> check_read() override;

  // replica::StateMachine
  bool is_applicable(std::string_view command) const override;
  bool stamps_commands() const override { return true; }
  void stamp(std::span<char> command) override;
  base::Result<replica::Effect> apply(const replica::Command& command, std::string* response) override;
  replica::Effect apply_empty(base::EntryId id) override;

 private:
  Store& store() { return static_cast<Store&>(stores_.current()); }
  const Store& store() const { return static_cast<const Store&>(stores_.current()); }
  std::unique_ptr<node::Store> make_store() override { return std::make_unique<Store>(world_, options_, *queue_, schema_); }
  void on_store_replaced() override;

  base::Status apply_for_node(std::string_view command, std::string* response);
  base::Status check(const std::optional<Command>& command) const;
  base::Status execute(const Command& command, std::string_view caller, std::string& answer);
  // Leaves the changes in `rows`.
  base::Status call(Transaction& rows, const Command& command, std::string_view caller, std::string& answer);
  base::Status run_handler(Transaction& rows, std::size_t method, std::string_view request, lockstep::Write& at, std::string& answer);
  base::Status fire_timers(Transaction& rows, const Command& command);
  void describe(lockstep::Write& at, std::string_view caller, const Stamp& stamp) const;
  void commit(std::uint16_t method);
  void warn_if_slow(std::string_view handler, base::Duration spent_before);

  const Schema& schema_;
  const node::Level understood_;
  MachineListener* listener_ = nullptr;
  std::vector<std::unique_ptr<google::protobuf::Message>> requests_;  // one per method, reused
  std::vector<std::string> notified_;                                 // by the running handler
  std::string unwanted_answer_;
  ChangeHistory history_;
  bool has_history_ = false;
  std::optional<base::Instant> warned_at_;
};

}  // namespace service
