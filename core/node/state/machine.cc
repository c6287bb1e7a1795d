#include "core/node/state/machine.h"

#include <utility>

#include "core/api/log.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/base/assert.h"
#include "core/node/command.h"
#include "core/node/parse.h"
#include "core/node/state/cluster_change_log.h"
#include "io/measure_list.h"

namespace node::inline lockstep_internal {

Machine::Machine(const io::World& world, sqlite::BackendOptions options)
    : world_(world), options_(std::move(options)), stores_(world_, options_, *this, *this), queue_(world.workers.open_queue("store")) {}

void Machine::set_identity(base::ClusterId cluster, base::MemberId member) {
  ASSERT(member != base::MemberId::none);
  cluster_ = cluster;
  member_ = member;
}

void Machine::open(const base::StoreMark& mark, base::LogIndex first_kept, replica::StateMachineListener& listener, io::Completion& done) {
  listener_ = &listener;
  // A snapshot replaces the log, unless a majority has confirmed its sender. So its index is not later than this.
  if (mark.generation > base::StoreGeneration(1)) copied_at_ = first_kept.previous();
  stores_.open(mark, first_kept, done);
}

void Machine::on_room() {
  answer_committed();
  listener_->on_room();
}

bool Machine::wait_for_commit(CommitWait& wait) {
  wait.batch_ = backend().newest_batch();
  if (wait.batch_ <= backend().stored_batch()) return false;
  backend().hurry();
  committing_.push_back(wait);
  return true;
}

void Machine::answer_committed() {
  while (!committing_.is_empty() && committing_.front().batch_ <= backend().stored_batch()) committing_.pop_front().on_committed();
}

// --- snapshots --------------------------------------------------------------------------------------

namespace {

class Source final : public replica::SnapshotSource {
 public:
  explicit Source(std::unique_ptr<sqlite::Snapshot> snapshot) : snapshot_(std::move(snapshot)) {}
  base::LogIndex applied() const override { return snapshot_->applied(); }
  base::Result<bool> read(std::size_t bytes, std::string& piece) override { return snapshot_->read(bytes, piece); }
  replica::SourceProgress progress() const override {
    const sqlite::Snapshot::Progress progress = snapshot_->progress();
    return {progress.read_bytes, progress.bytes, progress.wal_bytes, progress.wal_bytes_max};
  }

 private:
  const std::unique_ptr<sqlite::Snapshot> snapshot_;
};

class Sink final : public replica::SnapshotSink {
 public:
  explicit Sink(sqlite::Receiver::Attempt& attempt) : attempt_(attempt) {}
  ~Sink() override { attempt_.let_go(); }
  void take(std::string piece, io::Completion& done) override { attempt_.take(std::move(piece), done); }
  void end(io::Completion& done) override { attempt_.end(done); }

 private:
  sqlite::Receiver::Attempt& attempt_;
};

}  // namespace

base::Result<std::unique_ptr<replica::SnapshotSource>> Machine::take_snapshot() {
  // A member that has just received a snapshot may become leader before it is installed.
  if (stores_.is_switching()) return base::fail(base::Code::overloaded, "a snapshot is being installed");
  base::Result<std::unique_ptr<sqlite::Snapshot>> snapshot = backend().take_snapshot();
  if (!snapshot) return base::fail(snapshot.error());
  return std::make_unique<Source>(std::move(*snapshot));
}

base::Result<std::unique_ptr<sqlite::RowSnapshot>> Machine::take_rows(unsigned times) {
  if (stores_.is_switching()) return base::fail(base::Code::unavailable, "a snapshot is being installed");
  return backend().take_rows(times);
}

std::unique_ptr<replica::SnapshotSink> Machine::receive_snapshot(const base::StoreMark& mark) {
  sqlite::Receiver::Attempt* const attempt = stores_.receive(mark);
  return attempt == nullptr ? nullptr : sink_for(*attempt);
}

std::unique_ptr<replica::SnapshotSink> Machine::sink_for(sqlite::Receiver::Attempt& attempt) { return std::make_unique<Sink>(attempt); }

void Machine::on_store_replaced() {
  marks_.forget();
  copied_at_ = applied();
  on_group_applied_();
  while (!committing_.is_empty()) committing_.pop_front().on_committed();
}

// --- applying ---------------------------------------------------------------------------------------

replica::Effect Machine::finish_entry(base::EntryId id) {
  ASSERT(!stores_.is_switching());
  const sqlite::Changes changes = backend().finish_entry(id);
  marks_.note(id.index, changes.state);
  return {changes.effect, changes.state};
}

replica::Effect Machine::apply_configuration(base::EntryId id, const raft::Configuration& configuration) {
  const ClusterChangeLog changes(world_.observer, stores_.current(), cluster_, member_);
  stores_.current().members().follow(configuration);
  changes.log_members();
  const replica::Effect effect = finish_entry(id);
  on_group_applied_();
  return effect;
}

void Machine::begin_command(const replica::Command& command) {
  applying_ = command.id;
  applying_kind_ = command.bytes.empty() ? 0 : static_cast<std::uint8_t>(command.bytes.front());
  applying_since_ = world_.clock.moment();
  if (applying_kind_ == kAlarmCommand) note_repair(command.bytes.substr(1));
}

void Machine::note_repair(std::string_view alarm) {
  etcdserverpb::AlarmRequest request;
  lockstep::records::Divergence divergence;
  if (!parse(request, alarm) || !parse(divergence, alarm) || divergence.store_generation() == 0) return;
  repair_notice_.emplace(base::MemberId{request.memberid()}, base::StoreGeneration(divergence.store_generation()));
}

replica::Effect Machine::finish_command(bool is_good) {
  const base::Duration duration = world_.clock.moment() - applying_since_;
  io::Measures& measures = world_.observer.measures();
  measures.add(io::TimedByKind::apply, applying_kind_, is_good, duration);
  measures.note_apply(duration);
  return finish_entry(applying_);
}

}  // namespace node
