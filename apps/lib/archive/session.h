// apps/lib/archive/session.h: what one run of a command needs to read an archive: its catalog, and a world with a temporary store.
//
//   open -> a history is chosen -> prepared for replays
//
// Invariants:
//   - A command never changes the archive, so an archiver may run meanwhile.
//   - It reads one history, which belongs to this program. If there are others, it has named them and its choice.
//
// If the process dies, only the temporary store is left behind.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/lib/archive/commands.h"
#include "core/archive/points.h"
#include "core/archive/target.h"
#include "io/real/signals.h"
#include "io/real/world.h"

namespace archive::inline lockstep_internal {

inline constexpr runs::Flag kHistoryFlag{
    "history", "N", "use this history of the archive, as `archive status` lists them (default: the newest, unless that is in doubt)"};
inline constexpr runs::Flag kFromFlag{"from", "INDEX", "begin at the newest base that precedes this log index, instead of the oldest"};
inline constexpr runs::Flag kSkipHashFlag{"skip-hash-check", "", "do not compare the replay's state with the members' hashes"};
inline constexpr std::string_view kReplayHelp = " It needs disk space for a copy of the store in TMPDIR (default: /var/tmp).";

// Returns the flag's number, or nullopt if it is not given. Fails with `invalid` if it is malformed.
base::Result<std::optional<std::uint64_t>> number_flag(const runs::Flags& flags, std::string_view name);
// RFC 3339, also with a space for the `T`.
base::Result<std::optional<base::WallTime>> time_flag(const runs::Flags& flags, std::string_view name);

class Session final : public ReplayHost, private io::real::SignalHandler {
 public:
  // Opens the directory and the history that the command line names, and runs `work`. Prints any error, and returns the exit code.
  static base::Result<int> run(const Application& application, const runs::Flags& flags,
                               const std::function<base::Result<int>(Session&)>& work);
  // Works like run(), but leaves it to `work` to choose a history if it needs one.
  static base::Result<int> run_without_history(const Application& application, const runs::Flags& flags,
                                               const std::function<base::Result<int>(Session&)>& work);
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;
  ~Session();

  const std::vector<History>& histories() const { return histories_; }
  // The value of --history.
  std::optional<std::uint64_t> named_history() const { return named_; }
  // Requires: it is one of histories(), and none is chosen yet.
  base::Status choose(const History& history);
  const History& history() const;
  // Returns the ranges of history() that --from selects. Fails if there is none.
  base::Result<std::vector<Range>> ranges() const;
  void warn(const std::string& text) const;

  // ReplayHost
  io::Disk& archive() override { return archive_world_->disk(); }
  const io::World& world() override { return scratch_world_->world(); }
  std::unique_ptr<node::Application> make_application() override { return application_.make(world()); }
  void run_turn(bool waits) override;
  bool is_interrupted() override;
  bool compares_hashes() override { return compares_hashes_; }

  // Call it before the first replay.
  base::Status prepare_replay();

 private:
  Session(const Application& application, const runs::Flags& flags);
  base::Status open(const std::string& path);
  void on_stop_signal(int /*signal*/) override { is_interrupted_ = true; }

  const Application& application_;
  const bool compares_hashes_;
  base::LogIndex from_;
  std::optional<io::real::DataDirectory> archive_directory_;
  std::optional<io::real::RealWorld> archive_world_;
  std::vector<History> histories_;
  std::optional<std::uint64_t> named_;
  const History* chosen_ = nullptr;
  std::optional<io::real::DataDirectory> scratch_directory_;
  std::optional<io::real::RealWorld> scratch_world_;
  std::optional<io::real::StopSignals> signals_;
  bool is_interrupted_ = false;
};

}  // namespace archive
