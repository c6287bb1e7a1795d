// core/archive/replay.h: builds the state of a base in a scratch store, and applies the archived entries to it.
//
// It compares the state with each hash that a member has reported, unless that is in doubt (History::doubt_at()). Its calls block, and run
// the world's loop meanwhile.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/archive/catalog.h"
#include "core/node/backup/backup_source.h"
#include "core/node/server/application.h"
#include "core/replica/evaluator.h"

namespace archive::inline lockstep_internal {

class ReplayHost {
 public:
  virtual io::Disk& archive() = 0;
  // Its disk is for the scratch store. One replay uses it at a time.
  virtual const io::World& world() = 0;
  virtual std::unique_ptr<node::Application> make_application() = 0;
  // Runs one turn of the loop. With `waits`, it first waits a little for an input.
  virtual void run_turn(bool waits) = 0;
  // The operator has interrupted the command, and the replay fails with `unavailable`.
  virtual bool is_interrupted() { return false; }
  virtual bool compares_hashes() { return true; }
  // A backup is written in pieces of this size. The replay waits for the scratch store while that has sixteen times as much to write.
  virtual std::size_t piece_bytes() { return 1U << 20U; }

 protected:
  ~ReplayHost() = default;
};

class Replay final : private replica::StateMachineListener, private io::Completion {
 public:
  // The host and the history outlive it.
  static base::Result<std::unique_ptr<Replay>> open(ReplayHost& host, const History& history, const File& base);
  Replay(const Replay&) = delete;
  Replay& operator=(const Replay&) = delete;
  ~Replay();

  node::Machine& machine() { return application_->machine(); }
  base::LogIndex index() const { return index_; }
  // The last index at which the state has had a member's hash.
  base::LogIndex verified() const { return verified_; }
  // Returns the entry that puts the base in doubt, unless a later hash has confirmed the replay.
  std::optional<base::LogIndex> doubt() const;
  // The base is sound, but no hash can be trusted around the present entry.
  bool lacks_trusted_hashes() const { return !doubt() && history_.doubt_at(index_); }
  // step() has failed because the state differs from a member's.
  bool has_diverged() const { return has_diverged_; }

  // Applies the next entry. Returns false where the log ends or is interrupted (History::end_at()). After an error it must not be called
  // again. If `response` is not null, it gets what the entry's client got.
  base::Result<bool> step(std::string* response = nullptr);
  // The entry that step() has applied, until the next step().
  const LogEntry& entry() const { return *entry_; }
  // step() calls it just before it applies a command, and fails with its error. entry() is already that command's.
  void set_command_observer(std::function<base::Status(const replica::Command&)> observer) { on_command_ = std::move(observer); }
  // The later entries have their outcomes, so applying them runs no handler of a service.
  bool has_outcomes() { return machine().evaluator() != nullptr && machine().evaluator()->logs_outcomes(); }

  // Writes the state as a backup, with its checksum.
  using MakeBackup = std::function<std::unique_ptr<node::BackupSource>(node::Machine& machine, base::EntryId applied)>;
  base::Status write_backup(const MakeBackup& make, const std::function<base::Status(std::string_view)>& write);

 private:
  Replay(ReplayHost& host, const History& history, const FileName& base);

  void on_durable(const base::StoreMark& /*mark*/) override {}
  void on_room() override {}
  void on_failed(const base::Error& error) override { failure_ = error; }
  void complete(base::Status status) override { completed_ = std::move(status); }

  base::Status load(const File& base);
  base::Result<bool> read_entry();
  base::Status apply(std::string* response);
  base::Result<replica::Effect> apply_command(base::EntryId id, std::string* response);
  base::Status compare_hash();
  base::Status wait_until(const std::function<bool()>& is_done);
  base::Status run_job(sqlite::RowSnapshot& rows, const std::function<base::Status(sqlite::Rows&)>& work);

  ReplayHost& host_;
  const History& history_;
  const FileName base_;
  const std::unique_ptr<node::Application> application_;
  LogReader reader_;
  base::LogIndex index_;
  base::LogIndex verified_;
  bool has_diverged_ = false;
  bool depends_on_build_ = true;  // false if the base is followed by outcomes
  std::function<base::Status(const replica::Command&)> on_command_;
  const LogEntry* entry_ = nullptr;
  std::map<base::LogIndex, std::string> hashes_;  // that members had after entries from `index_` on
  std::optional<base::Status> completed_;
  std::optional<base::Error> failure_;  // the error of the scratch store
};

// Reads a whole base, and returns its state hash.
base::Result<base::Hash128> check_base(io::Disk& archive, const File& base);

}  // namespace archive
