#include "core/replica/driver.h"

#include "core/base/assert.h"

namespace replica::inline lockstep_internal {

Driver::Driver(const io::World& its_world, Options its_options, StateMachine& its_machine, Transport* its_transport, Callbacks callbacks)
    : world(its_world), options(std::move(its_options)), machine(its_machine), transport(its_transport), callbacks_(callbacks) {
  ASSERT(options.unapplied_entries_max > 0);
  ASSERT(options.catch_up_entries < options.kept_entries_max);
}

void Driver::start_raft(raft::Remembered remembered) {
  ASSERT(!has_raft());
  raft::Options raft_options;
  raft_options.self = identity.member;
  raft_options.election_ticks = options.election_ticks;
  raft_options.flow = options.flow;
  raft_options.uncommitted_bytes_max = options.kept_bytes_max / 2;
  raft_ = std::make_unique<raft::Raft>(raft_options, std::move(remembered));
}

void Driver::open_log(wal::Recovered recovered, LogWriterListener& listener) {
  ASSERT(!has_log());
  writer_ = std::make_unique<LogWriter>(world, options.wal, std::move(recovered), options.write_batch_bytes, listener);
}

void Driver::stop() {
  is_stopped_ = true;
  hook_.cancel();
}

void Driver::step(const raft::Input& input) {
  begin_step(input);
  finish_step();
}

const raft::Output& Driver::begin_step(const raft::Input& input) {
  ASSERT(!is_within_step_);
  is_within_step_ = true;
  output_.clear();
  raft_->step(input, output_);
  return output_;
}

void Driver::finish_step() {
  ASSERT(is_within_step_);
  is_within_step_ = false;
  callbacks_.perform();
}

void Driver::hurry() {
  if (!std::exchange(is_hurried_, true)) world.loop.on_next_turn(hook_);
}

void Driver::without_waking(io::Callback work) {
  const bool was_awake = std::exchange(is_awake_, true);
  work();
  is_awake_ = was_awake;
}

void Driver::on_end_of_turn() {
  is_awake_ = false;
  is_hurried_ = false;
  callbacks_.end_turn();
}

void Driver::report_invalid(base::MemberId from, std::string_view why) const {
  world.observer.log(io::Level::warn, why, {{"remote-peer-id", std::string_view(base::to_text(from))}});
  world.observer.on_event(io::InvalidMessage{from, why});
}

void Driver::check_invariants() const {
  ASSERT(!is_within_step_);
  ASSERT(has_log() || !is_running());
  ASSERT(!is_fenced_ || options.repair != nullptr);
}

}  // namespace replica
