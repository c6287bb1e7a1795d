#include "sim/node/scenario/recorded_process.h"

#include <string>

#include "core/node/server/server.h"
#include "sim/exemptions.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

namespace {

// Replays the recorded process. Its output goes nowhere.
class ReplayDriver final : private io::recording::Driver, private node::ServerListener, private io::Completion {
 public:
  ReplayDriver(io::recording::Source& tape, const MemberSetup& setup)
      : playback_(tape, *this), server_(playback_.world(), setup.make_application(playback_.world()), *this) {
    server_.start();
    playback_.play();
  }
  const io::recording::Playback& playback() const { return playback_; }

 private:
  void on_mark(std::uint64_t number, std::string_view /*bytes*/) override { number == 0 ? server_.stop(*this) : server_.plan_restart(); }
  void on_ready() override {}
  void on_failed(const base::Error& /*error*/) override {}
  void complete(base::Status /*status*/) override {}

  io::recording::Playback playback_;
  node::Server server_;
};

}  // namespace

RecordedProcess::RecordedProcess(const io::World& outer, std::uint32_t machine, const MemberSetup& setup, Findings& findings,
                                 RecordingCounts& counts)
    : redaction_(setup.draw_redaction(outer.random)),
      recording_(outer, tape_, {.redaction = redaction_.get()}),
      machine_(machine),
      setup_(setup),
      findings_(findings),
      counts_(counts) {}

RecordedProcess::~RecordedProcess() {
  if (tape_.is_given_up() && findings_.exempt(Exemption::recording_given_up)) return;  // as in a daemon that cannot redact a request
  const ReplayDriver again(tape_, setup_);
  const io::recording::Playback& playback = again.playback();
  ++counts_.lives;
  counts_.inputs += playback.input_count();
  counts_.turns += playback.turn();
  if (playback.difference().empty()) return;
  findings_.safety(kName,
                   "member " + member_name(machine_) + " behaved differently when its recording was replayed: " + playback.difference(),
                   Subject{{}, member_name(machine_), {}});
}

}  // namespace sim
