#include "apps/lockstep/flight/player.h"

#include <fcntl.h>

#include <csignal>
#include <cstdio>
#include <deque>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "apps/flight/blocks.h"
#include "apps/flight/external_inputs.h"
#include "apps/flight/fatal_signals.h"
#include "apps/lockstep/flight/job_threads.h"
#include "apps/lockstep/flight/replayed_state.h"
#include "apps/lockstep/flight/scratch_files.h"
#include "apps/lockstep/replay/child_text.h"
#include "apps/lockstepd/recorded_flags.h"
#include "core/base/mark.h"
#include "core/etcd/server/server.h"
#include "io/real/log_line.h"

namespace lockstep {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Played, end, words, turn, nanoseconds, standing, state, last_lines, findings)

namespace {

constexpr std::size_t kLastLinesMax = 8;

std::string packed_json(const nlohmann::json& value) {
  std::string bytes;
  nlohmann::json::to_cbor(value, bytes);
  return bytes;
}

// Drives the member as lockstepd::Daemon did. The recording may end in the middle of any call, so the player exits the process there.
class Player final : public flight::CrashListener,
                     private io::recording::Driver,
                     private io::Observer,
                     private etcd::ServerListener,
                     private io::Completion {
 public:
  // If `trap_turn` is set, no parent process waits for the outcome.
  Player(const flight::Recording& recording, const PlayOptions& options, std::optional<std::uint64_t> trap_turn)
      : recording_(recording), options_(options), trap_turn_(trap_turn) {}

  base::Error run() {
    base::Result<etcd::ServerConfig> config = lockstepd::config_of(recording_.head);
    if (!config) return {config.error().code, recording_.path + ": " + config.error().detail};
    if (const base::Status restored = files_.restore(recording_); !restored) return restored.error();
    base::Result<flight::Descriptor> tape = flight::open_file(recording_.path + flight::kTapeFile, O_RDONLY);
    if (!tape) return tape.error();
    input_log_.emplace(std::move(*tape), recording_.tape_bytes);
    io::recording::Playback playback(*input_log_, *this, {&files_, &threads_, this, options_.replay_observer});
    playback_ = &playback;
    etcd::Server server(playback.world(),
                        flight::with_recorded_process(std::move(*config), playback.world().random.replay_hook(), playback.observer()),
                        *this, &lookups_, recording_.head.has_finder ? &lookups_ : nullptr);
    server_ = &server;
    playback.play();
    std::abort();  // on_over() does not return
  }

  void on_crash(std::string_view text, bool /*is_from_outside*/) override {
    const std::string crash(text);
    tell(sim::StoryKind::crashed, "crashes: " + crash);
    if (recording_.end.kind == flight::EndKind::crashed && recording_.end.text == crash) {
      finish(Played::End::recorded,
             std::string(crash.starts_with("SIG") ? "the same signal" : "the same assertion") + ", " + turn_text() + ": " + crash);
    }
    finish(Played::End::missed, "the replay crashed in " + turn_text() + ": " + crash + "; in the recording, " + to_words(recording_.end));
  }

 private:
  std::string turn_text() const { return "turn " + std::to_string(now_.turn); }
  void tell(sim::StoryKind what, std::string_view text = {}) {
    if (options_.replay_observer != nullptr) options_.replay_observer->on_process(what, text);
  }

  [[noreturn]] void finish(Played::End end, const std::string& words) {
    if (trap_turn_) std::printf("%s\n", words.c_str());
    std::fflush(stdout);
    Played played{end, words, now_.turn, now_.at.count(), state_.text(), to_text(state_.state()), "", ""};
    if (trap_turn_) ::_exit(played.is_faithful() ? 0 : 1);
    for (const std::string& line : last_lines_) played.last_lines += "  " + line;
    if (options_.replay_observer != nullptr) played.findings = options_.replay_observer->findings();
    end_child_with(packed_json(played));
  }

  void on_turn(std::uint64_t turn, base::Instant now) override {
    const sim::StoryMoment next{now.since_start(), turn};
    const bool is_enough = (options_.until_turn != 0 && turn > options_.until_turn) ||
                           (options_.replay_observer != nullptr && !options_.replay_observer->on_turn(next));
    if (is_enough) finish(Played::End::early, "replayed to the end of " + turn_text());
    now_ = next;
    if (turn == trap_turn_) std::raise(SIGTRAP);
  }

  void on_over(const std::string& difference) override {
    using flight::EndKind;
    if (!difference.empty()) finish(Played::End::differs, "the replay differs in " + difference);
    const EndKind kind = recording_.end.kind;
    const bool has_last_record = kind == EndKind::stopped || kind == EndKind::failed || kind == EndKind::refused;
    if (!input_log_->damage().empty())
      finish(Played::End::damaged, "the recording is damaged after " + turn_text() + ": " + input_log_->damage());
    if (has_last_record && input_log_->is_exhausted())
      finish(Played::End::damaged, "the recording is truncated in " + turn_text() + "; copy it again");
    if (kind == EndKind::crashed) {
      finish(Played::End::missed, "the recording ends in " + turn_text() + " without the recorded crash (" + recording_.end.text +
                                      "): either this build does not have the bug, or its cause was not recorded");
    }
    if (kind == EndKind::none || kind == EndKind::aborted || has_last_record) tell(sim::StoryKind::crashed, to_words(recording_.end));
    finish(Played::End::recorded, "replayed to the recorded end, " + turn_text() + ": " + to_words(recording_.end));
  }

  void on_mark(std::uint64_t number, std::string_view bytes) override {
    switch (const auto mark = static_cast<flight::Mark>(number)) {
      case flight::Mark::start: tell(sim::StoryKind::started, "1"); return server_->start();
      case flight::Mark::stop: return server_->stop(*this);
      case flight::Mark::log_level: return playback_->observer().follow_level();
      case flight::Mark::addresses:
      case flight::Mark::cluster: return lookups_.deliver(mark, bytes);
    }
  }

  void on_ready() override { tell(sim::StoryKind::ready); }
  void on_failed(const base::Error& /*error*/) override {}
  void on_removed(const base::Error& /*why*/) override { server_->stop(*this); }
  void complete(base::Status /*status*/) override {}

  void on_event(const io::Event& event) override {
    state_.on_event(event);
    if (options_.replay_observer != nullptr) options_.replay_observer->on_event(event);
  }
  void reached(base::Mark mark) override { tell(sim::StoryKind::rare_branch, to_text(mark)); }
  void log(io::Level level, std::string_view message, std::span<const io::LogField> fields) override {
    std::string line;
    append_line(line, io::real::LogFormat::console,
                {level, {recording_.head.began.nanoseconds + now_.at.count()}, "lockstepd", message, fields});
    const std::size_t begin = std::min(line.find(message), line.size() - 1);
    tell(sim::StoryKind::log_line, std::string_view(line).substr(begin, line.size() - 1 - begin));
    last_lines_.push_back(turn_text() + "\t" + line);
    if (options_.prints_log) std::fputs(last_lines_.back().c_str(), stdout);
    if (last_lines_.size() > kLastLinesMax) last_lines_.pop_front();
  }

  const flight::Recording& recording_;
  const PlayOptions& options_;
  const std::optional<std::uint64_t> trap_turn_;
  ScratchFiles files_;
  JobThreads threads_;
  flight::RecordedLookups lookups_;
  std::optional<flight::RecordingReader> input_log_;
  io::recording::Playback* playback_ = nullptr;
  etcd::Server* server_ = nullptr;
  sim::StoryMoment now_;
  ReplayedState state_;
  std::deque<std::string> last_lines_;
};

}  // namespace

base::Result<Played> play(const flight::Recording& recording, const PlayOptions& options) {
  const base::Result<std::string> said = text_from_child([&] {
    Player player(recording, options, std::nullopt);
    const flight::FatalSignals signals(player);
    return packed_json(player.run().detail);
  });
  if (!said) return base::fail(said.error());
  const nlohmann::json outcome = nlohmann::json::from_cbor(*said);
  if (outcome.is_string()) return base::fail(base::Code::invalid, outcome.get<std::string>());
  return outcome.get<Played>();
}

base::Error play_here(const flight::Recording& recording, const PlayOptions& options, std::uint64_t trap_turn) {
  return Player(recording, options, trap_turn).run();
}

}  // namespace lockstep
