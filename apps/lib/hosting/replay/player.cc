#include "apps/lib/hosting/replay/player.h"

#include <fcntl.h>

#include <csignal>
#include <cstdio>
#include <deque>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "apps/lib/flight/blocks.h"
#include "apps/lib/flight/external_inputs.h"
#include "apps/lib/flight/fatal_signals.h"
#include "apps/lib/hosting/recording/recorded_flags.h"
#include "apps/lib/hosting/replay/child_text.h"
#include "apps/lib/hosting/replay/job_threads.h"
#include "apps/lib/hosting/replay/replayed_state.h"
#include "apps/lib/hosting/replay/scratch_files.h"
#include "apps/lib/hosting/settings/options.h"
#include "core/base/format.h"
#include "core/base/mark.h"
#include "core/node/server/application.h"
#include "core/node/server/server.h"
#include "io/real/log_line.h"

namespace hosting::inline lockstep_internal {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Played, end, words, turn, nanoseconds, standing, state, last_lines, findings)

namespace {

constexpr std::size_t kLastLinesMax = 8;

std::string packed_json(const nlohmann::json& value) {
  std::string bytes;
  nlohmann::json::to_cbor(value, bytes);
  return bytes;
}

// Drives the member as the Daemon did. The recording may end in the middle of any call, so the player exits the process there.
class Player final : public flight::CrashListener,
                     private io::recording::Driver,
                     private io::Observer,
                     private node::ServerListener,
                     private io::Completion {
 public:
  // If `trap_turn` is set, no parent process waits for the outcome.
  Player(const Program& program, const flight::Recording& recording, const PlayOptions& options, std::optional<std::uint64_t> trap_turn)
      : program_(program), recording_(recording), options_(options), trap_turn_(trap_turn) {}

  base::Error run() {
    const Parsed<Settings> settings = settings_of(program_, recording_.head);
    const Parsed<Member> member =
        settings ? program_.make_member(*settings, host_of(recording_.head), true) : std::unexpected(settings.error());
    if (!member) return {base::Code::invalid, recording_.path + ": " + unusable_recording(member.error()).error().detail};
    if (const base::Status restored = files_.restore(recording_); !restored) return restored.error();
    base::Result<flight::Descriptor> tape = flight::open_file(recording_.path + flight::kTapeFile, O_RDONLY);
    if (!tape) return tape.error();
    input_log_.emplace(std::move(*tape), recording_.tape_bytes);
    io::recording::Playback playback(*input_log_, *this, {&files_, &threads_, this, options_.replay_observer});
    playback_ = &playback;
    node::Config config = flight::with_recorded_process(member->config, playback.world().random.replay_hook(), playback.observer());
    if (options_.replay_observer != nullptr) config.gateway_observer = options_.replay_observer->gateway_observer();
    node::Server server(playback.world(), member->make_application(playback.world(), config), *this, &lookups_,
                        recording_.head.has_finder ? &lookups_ : nullptr);
    server_ = &server;
    playback.play();
    std::abort();  // on_over() does not return
  }

  void on_crash(std::string_view text, bool /*is_from_outside*/) override {
    const std::string crash(text);
    report_step(Step::crashed, "crashes: " + crash);
    if (recording_.end.kind == flight::EndKind::crashed && recording_.end.text == crash) {
      finish(Played::End::recorded,
             std::string(crash.starts_with("SIG") ? "the same signal" : "the same assertion") + ", " + turn_text() + ": " + crash);
    }
    finish(Played::End::missed, "the replay crashed in " + turn_text() + ": " + crash + "; in the recording, " + to_words(recording_.end));
  }

 private:
  using Step = ReplayListener::Step;

  std::string turn_text() const { return "turn " + std::to_string(turn_); }
  void report_step(Step what, std::string_view text = {}) {
    if (options_.replay_observer != nullptr) options_.replay_observer->on_step(what, text);
  }

  [[noreturn]] void finish(Played::End end, const std::string& words) {
    if (trap_turn_) base::println("{}", words);
    std::fflush(stdout);
    Played played{end, words, turn_, now_.count(), state_.text(), to_text(state_.state()), "", ""};
    if (trap_turn_) ::_exit(played.is_faithful() ? 0 : 1);
    for (const std::string& line : last_lines_) played.last_lines += "  " + line;
    if (options_.replay_observer != nullptr) played.findings = options_.replay_observer->findings();
    end_child_with(packed_json(played));
  }

  void on_turn(std::uint64_t turn, base::Instant now) override {
    const bool is_enough = (options_.until_turn != 0 && turn > options_.until_turn) ||
                           (options_.replay_observer != nullptr && !options_.replay_observer->on_next_turn(turn, now.since_start()));
    if (is_enough) finish(Played::End::early, "replayed to the end of " + turn_text());
    turn_ = turn;
    now_ = now.since_start();
    if (turn == trap_turn_) std::raise(SIGTRAP);
  }

  void on_over(const std::string& difference) override {
    using flight::EndKind;
    if (!difference.empty()) finish(Played::End::differs, "the replay differs in " + difference);
    const EndKind kind = recording_.end.kind;
    const bool has_last_record =
        kind == EndKind::stopped || kind == EndKind::renewed || kind == EndKind::failed || kind == EndKind::refused;
    if (!input_log_->damage().empty())
      finish(Played::End::damaged, "the recording is damaged after " + turn_text() + ": " + input_log_->damage());
    if (has_last_record && input_log_->is_exhausted())
      finish(Played::End::damaged, "the recording is truncated in " + turn_text() + "; copy it again");
    if (kind == EndKind::crashed) {
      finish(Played::End::missed, "the recording ends in " + turn_text() + " without the recorded crash (" + recording_.end.text +
                                      "): either this build does not have the bug, or its cause was not recorded");
    }
    if (kind == EndKind::none || kind == EndKind::aborted || has_last_record) report_step(Step::crashed, to_words(recording_.end));
    finish(Played::End::recorded, "replayed to the recorded end, " + turn_text() + ": " + to_words(recording_.end));
  }

  void on_mark(std::uint64_t number, std::string_view bytes) override {
    switch (const auto mark = static_cast<flight::Mark>(number)) {
      case flight::Mark::start: report_step(Step::started, "1"); return server_->start();
      case flight::Mark::stop: return server_->stop(*this);
      case flight::Mark::renewal: return server_->plan_restart();
      case flight::Mark::log_level: return playback_->observer().follow_level();
      case flight::Mark::addresses:
      case flight::Mark::cluster: return lookups_.deliver(mark, bytes);
    }
  }

  void on_ready() override { report_step(Step::ready); }
  void on_failed(const base::Error& /*error*/) override {}
  void on_removed(const base::Error& /*why*/) override { server_->stop(*this); }
  void complete(base::Status /*status*/) override {}

  void on_event(const io::Event& event) override {
    state_.on_event(event);
    if (options_.replay_observer != nullptr) options_.replay_observer->on_event(event);
  }
  void reached(base::Mark mark) override { report_step(Step::probe_reached, to_text(mark)); }
  void log(io::Level level, std::string_view message, std::span<const io::LogField> fields) override {
    std::string line;
    append_line(line, io::real::LogFormat::console,
                {level, {recording_.head.began.nanoseconds + now_.count()}, program_.name(), message, fields});
    const std::size_t begin = std::min(line.find(message), line.size() - 1);
    report_step(Step::logged, std::string_view(line).substr(begin, line.size() - 1 - begin));
    last_lines_.push_back(turn_text() + "\t" + line);
    if (options_.prints_log) base::print("{}", last_lines_.back());
    if (last_lines_.size() > kLastLinesMax) last_lines_.pop_front();
  }

  const Program& program_;
  const flight::Recording& recording_;
  const PlayOptions& options_;
  const std::optional<std::uint64_t> trap_turn_;
  ScratchFiles files_;
  JobThreads threads_;
  flight::RecordedLookups lookups_;
  std::optional<flight::RecordingReader> input_log_;
  io::recording::Playback* playback_ = nullptr;
  node::Server* server_ = nullptr;
  std::uint64_t turn_ = 0;
  base::Duration now_{};
  ReplayedState state_;
  std::deque<std::string> last_lines_;
};

}  // namespace

base::Status check_replayable(const Program& program, const flight::Recording& recording) {
  const flight::Head& head = recording.head;
  if (head.service == program.service()) return {};
  const std::string owner = head.service.empty() ? "lockstepd" : "the service " + head.service;
  return base::fail(base::Code::not_found, recording.path + " is a recording of " + owner +
                                               ", and this program does not have that code; use `" + recording.replay_command() + "`");
}

base::Result<Played> play(const Program& program, const flight::Recording& recording, const PlayOptions& options) {
  if (const base::Status replayable = check_replayable(program, recording); !replayable) return base::fail(replayable.error());
  const base::Result<std::string> said = text_from_child([&] {
    Player player(program, recording, options, std::nullopt);
    const flight::FatalSignals signals(player);
    return packed_json(player.run().detail);
  });
  if (!said) return base::fail(said.error());
  const nlohmann::json outcome = nlohmann::json::from_cbor(*said);
  if (outcome.is_string()) return base::fail(base::Code::invalid, outcome.get<std::string>());
  return outcome.get<Played>();
}

base::Error play_here(const Program& program, const flight::Recording& recording, const PlayOptions& options, std::uint64_t trap_turn) {
  if (const base::Status replayable = check_replayable(program, recording); !replayable) return replayable.error();
  return Player(program, recording, options, trap_turn).run();
}

}  // namespace hosting
