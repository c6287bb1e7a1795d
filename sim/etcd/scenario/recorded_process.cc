#include "sim/etcd/scenario/recorded_process.h"

#include <string>
#include <utility>

#include "core/etcd/server/server.h"
#include "sim/etcd/scenario/simulated_tools.h"
#include "sim/plan/plan.h"

namespace sim::etcd {

namespace {

// Replays the recorded process. Its output goes nowhere.
class ReplayDriver final : private io::recording::Driver, private ::etcd::ServerListener, private io::Completion {
 public:
  ReplayDriver(io::recording::Source& tape, const ::etcd::ServerConfig& config)
      : playback_(tape, *this), server_(playback_.world(), config, *this) {
    server_.start();
    playback_.play();
  }
  const io::recording::Playback& playback() const { return playback_; }

 private:
  void on_mark(std::uint64_t /*number*/, std::string_view /*bytes*/) override { server_.stop(*this); }
  void on_ready() override {}
  void on_failed(const base::Error& /*error*/) override {}
  void complete(base::Status /*status*/) override {}

  io::recording::Playback playback_;
  ::etcd::Server server_;
};

std::optional<::etcd::redaction::Redaction> draw_redaction(io::Random& chance) {
  using ::etcd::redaction::Scope;
  const std::uint64_t drawn = io::below(chance.draw("tape-blanking", {}), 3);
  if (drawn == 0) return std::nullopt;
  return ::etcd::redaction::Redaction(drawn == 1 ? Scope::secrets : Scope::secrets_and_values);
}

}  // namespace

RecordedProcess::RecordedProcess(const io::World& outer, std::uint32_t machine, ::etcd::ServerConfig config, Findings& findings,
                                 RecordingCounts& counts)
    : redaction_(draw_redaction(outer.random)),
      recording_(outer, tape_, {.redaction = redaction_ ? &*redaction_ : nullptr}),
      machine_(machine),
      config_(std::move(config)),
      findings_(findings),
      counts_(counts) {}

RecordedProcess::~RecordedProcess() {
  if (tape_.is_given_up()) return;  // as in a daemon that cannot redact a request
  ::etcd::ServerConfig config = config_;
  config.tools = std::make_shared<SimulatedTools>();  // the same state as when the process started
  const ReplayDriver again(tape_, config);
  const io::recording::Playback& playback = again.playback();
  ++counts_.lives;
  counts_.inputs += playback.input_count();
  counts_.turns += playback.turn();
  if (playback.difference().empty()) return;
  findings_.safety(kName,
                   "member " + member_name(machine_) + " behaved differently when its recording was replayed: " + playback.difference(),
                   Subject{{}, member_name(machine_), {}});
}

}  // namespace sim::etcd
