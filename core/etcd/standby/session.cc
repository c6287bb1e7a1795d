#include "core/etcd/standby/session.h"

#include <utility>

#include "core/base/assert.h"
#include "core/etcd/author.h"
#include "core/etcd/command.h"
#include "core/etcd/state/apply_standby.h"
#include "core/node/answer.h"
#include "io/work_list.h"

namespace etcd::inline lockstep_internal {
namespace {

struct SessionJob final : node::WorkerTask {
  void run() override { status = job(); }
  void finished() override { then(status); }
  std::function<base::Status()> job;
  std::function<void(const base::Status&)> then;
  base::Status status;
};

}  // namespace

void Session::begin(Then then) {
  ASSERT(number_ == 0);
  standby::Step step;
  step.set_begins_session(true);
  if (state().phase() == standby::NONE) step.set_first_fence(context.world.random.draw("standby-fence", {}) / 2 + 1);
  propose(std::move(step), [this, then = std::move(then)] {
    number_ = last_step_.value();
    then();
  });
}

void Session::end(const std::string& problem) {
  if (is_over()) return;
  cancel();
  on_end_(problem);
}

void Session::cancel() {
  *is_over_ = true;
  for (Connection& connection : connections_) connection.close();
  for (Wait& wait : waits_) {
    wait.timer.disarm();
    if (std::exchange(wait.is_proposed, false)) context.replica.abandon(wait);
  }
}

void Session::propose(standby::Step step, Then then) {
  if (is_over()) return;
  if (context.is_stopped) return cancel();
  const bool changes_data =
      step.rows_size() > 0 || step.leases_size() > 0 || step.publish() != 0 || step.compact() != 0 || step.has_users();
  ASSERT(number_ != 0 || !changes_data);  // begin() has ended
  ASSERT(step.rows_size() + step.leases_size() <= kStepItemsMax);
  step.set_session(number_);
  *step.mutable_report() = std::exchange(report, {});
  const std::string command = encode_command(CommandKind::standby_step, step);
  context.loop.budget().pay(io::Work::kilobyte, command.size() / 1024);
  if (command.size() > context.tuning.peer.message_bytes_max / 2) return end("the source has a value that is too large for a log entry");
  if (step.rows_size() > 0 && !context.machine.backend().has_room_for(command.size()))
    return end("the disk of the standby's leader is full");
  after(context.config.request_timeout(), std::move(then));
  Wait& wait = waits_.back();
  const base::Status proposed = context.replica.propose(command, {}, kMemberRevision, wait);
  wait.is_proposed = proposed.has_value();
  if (!proposed) wait.on_refused(proposed.error());
}

standby::Step Session::transition(standby::Phase to, const std::string& abort_reason) const {
  standby::Step step;
  standby::Transition& transition = *step.mutable_transition();
  transition.set_from(state().phase());
  transition.set_fence(state().fence());
  transition.set_to(to);
  transition.set_abort_reason(abort_reason);
  return step;
}

void Session::after(base::Duration time, Then then) {
  if (!is_over()) context.world.clock.arm(waits_.emplace_back(*this, std::move(then)).timer, now() + time);
}

void Session::work(std::function<base::Status()> job, Then then) {
  if (is_over()) return;
  auto task = std::make_unique<SessionJob>();
  task->job = std::move(job);
  task->then = [this, is_over = is_over_, then = std::move(then)](const base::Status& status) {
    if (!*is_over) status ? then() : end(status.error().detail);
  };
  context.machine.off_loop().run(std::move(task));
}

Connection& Session::connect(const io::Address& address, const rpc::ChannelOptions& options, Connection::OnStatus on_error) {
  constexpr base::Duration kRequestTimeout = std::chrono::seconds(5);
  return connections_.emplace_back(context.world, address, options, kRequestTimeout, std::move(on_error));
}

void Session::Wait::on_timer() {
  if (is_proposed) return session.end("the standby did not commit an entry in time");
  const Then callback = std::move(then);
  session.waits_.remove_if([this](const Wait& wait) { return &wait == this; });
  callback();
}

void Session::Wait::on_applied(std::string response) {
  is_proposed = false;
  if (!node::is_ok(response)) return session.end("a change from the source did not fit the standby's state");
  session.last_step_ = session.context.machine.applied();
  session.context.world.clock.arm(timer, session.now());
}

void Session::Wait::on_refused(const base::Error& error) {
  is_proposed = false;
  session.end("the standby cannot propose an entry: " + error.detail);
}

}  // namespace etcd
