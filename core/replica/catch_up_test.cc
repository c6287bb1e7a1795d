// A leader catches a learner up while clients write: it sends a snapshot and then the later entries, most of which are only on disk by
// then.
#include <doctest/doctest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/replica/command.h"
#include "core/replica/counter_machine.h"
#include "core/replica/replica.h"
#include "io/sim/simulation.h"

namespace replica {

using namespace std::chrono_literals;

namespace {

constexpr base::MemberId kLeader{1};
constexpr base::MemberId kLearner{2};

raft::Configuration pair() { return {{{kLeader, false, ""}, {kLearner, true, ""}}}; }

// The link and the remote member, which is Raft without a disk or store. Messages are held until deliver().
class FarEnd final : public Transport {
 public:
  void start(TransportListener& listener) override { listener_ = &listener; }
  void send(base::MemberId, raft::Message message) override {
    if (is_up) messages_.push_back(std::move(message));
  }
  void send_snapshot(base::MemberId, const raft::Snapshot& snapshot, std::unique_ptr<SnapshotSource> source) override {
    ++snapshot_count;
    snapshot_ = snapshot;
    source_ = std::move(source);
  }
  void cancel_snapshot(base::MemberId) override { source_.reset(); }
  void stop() override {}

  void deliver() {
    for (raft::Message& message : std::exchange(messages_, {})) take(std::move(message));
    if (source_ == nullptr || !takes_snapshots) return;
    source_.reset();
    listener_->on_snapshot_over(kLearner, {});
    take(*snapshot_);
  }
  void forward(std::string_view command) {
    const auto record = std::make_shared<const std::string>(encode_command({}, command));
    listener_->on_message(kLearner, raft::ForwardedProposal{raft_.term(), {{base::EntryKind::command, record}}});
  }
  base::LogIndex last() const { return raft_.log().last().index; }

  bool is_up = false;
  bool takes_snapshots = false;
  int snapshot_count = 0;

 private:
  void take(raft::Message message) {
    raft::Output output;
    raft_.step(raft::Received{kLeader, std::move(message)}, output);
    raft_.step(raft::Persisted{raft_.term(), raft_.log().last()}, output);
    for (std::vector<raft::Outbound>* const out : {&output.messages, &output.after_persist}) {
      for (raft::Outbound& reply : *out) listener_->on_message(kLearner, std::move(reply.message));
    }
  }

  TransportListener* listener_ = nullptr;
  raft::Raft raft_{{kLearner, 10, {}, 1U << 20U}, {{}, {}, pair(), {}, {}}};
  std::vector<raft::Message> messages_;
  std::optional<raft::Snapshot> snapshot_;
  std::unique_ptr<SnapshotSource> source_;
};

struct Answer final : Proposal {
  void on_applied(std::string) override { is_over = true; }
  void on_refused(const base::Error&) override { is_over = true; }
  bool is_over = false;
};

struct CatchUpFixture final : ReplicaListener, io::sim::ObserverListener {
  explicit CatchUpFixture(std::uint64_t kept_bytes_max) {
    options.identity = {base::ClusterId(7), kLeader};
    options.configuration = pair();
    options.wal.segment_bytes = 16U << 10U;
    options.wal.kept_bytes_max = kept_bytes_max;
    options.kept_entries_max = 60;
    options.catch_up_entries = 5;
    options.truncate_step_entries = 5;
    node.observation().listener = this;
    replica = std::make_unique<Replica>(node.world(), options, machine, &far_end, *this);
    replica->start();
    REQUIRE(sim.run_until([&] { return leads; }, 10s));
  }
  ~CatchUpFixture() { static_cast<void>(node.crash(io::sim::CrashKind::process_kill)); }

  void on_started() override {}
  void on_leader(base::MemberId leader) override { leads = leader == kLeader; }
  void on_stopped(const base::Error& why) override { FAIL(why.detail); }
  void on_event(std::string_view, io::sim::VirtualTime, const io::Event& event) override {
    if (const auto* truncated = std::get_if<io::LogTruncated>(&event)) truncated_through = truncated->through;
    if (std::holds_alternative<io::StoreDurable>(event)) ++times_durable;
  }

  // Writes sequentially while the remote member runs.
  void write(int count) {
    for (int i = 0; i < count; ++i) {
      Answer answer;
      REQUIRE(run_until([&] { return replica->propose(std::string(500, 'x'), "", 0, answer).has_value(); }));
      REQUIRE(run_until([&] { return answer.is_over; }));
    }
  }
  template <typename Done>
  bool run_until(Done&& is_done) {
    for (int i = 0; i < 20'000; ++i) {
      if (is_done()) return true;
      far_end.deliver();
      sim.run_for(1ms);
    }
    return false;
  }
  // Runs until the learner has all entries.
  bool catch_up() {
    return run_until([&] { return far_end.last() == replica->status().applied; });
  }

  io::sim::Simulation sim{1};
  io::sim::Node& node = sim.add_node("m1");
  Options options;
  testing::CounterMachine machine{node.world()};
  FarEnd far_end;
  bool leads = false;
  base::LogIndex truncated_through;
  int times_durable = 0;
  std::unique_ptr<Replica> replica;
};

}  // namespace

TEST_CASE("one snapshot is enough, however much is written before it has arrived") {
  CatchUpFixture f(64U << 20U);
  f.write(200);
  f.far_end.is_up = true;
  REQUIRE(f.run_until([&] { return f.far_end.snapshot_count == 1; }));
  const base::LogIndex begun = f.replica->status().applied;
  f.write(1000);
  CHECK_GT(f.truncated_through, begun.plus(900));  // the in-memory log stays within its limit
  f.far_end.takes_snapshots = true;
  REQUIRE(f.catch_up());
  CHECK_EQ(f.far_end.snapshot_count, 1);
  f.write(10);
  REQUIRE(f.catch_up());

  // Then nothing is kept any more.
  f.sim.run_for(3s);
  f.write(200);
  f.sim.run_for(1s);
  const base::Result<std::vector<std::string>> names = f.node.world().disk.list("wal");
  REQUIRE(names.has_value());
  CHECK_LE(std::count_if(names->begin(), names->end(), [](const std::string& name) { return name.ends_with(".spare"); }), 2);
}

TEST_CASE("a member gets another snapshot if the entries that it needs do not fit on the disk") {
  CatchUpFixture f(64U << 10U);
  f.write(200);
  f.far_end.is_up = true;
  REQUIRE(f.run_until([&] { return f.far_end.snapshot_count == 1; }));
  f.write(1000);
  f.far_end.takes_snapshots = true;
  REQUIRE(f.catch_up());
  CHECK_EQ(f.far_end.snapshot_count, 2);
}

TEST_CASE("a leader that throttles writes loses no forwarded proposals") {
  constexpr int kForwarded = 20;  // the most that the gate admits
  CatchUpFixture f(64U << 10U);
  f.write(200);
  f.far_end.is_up = true;
  REQUIRE(f.run_until([&] { return f.far_end.snapshot_count == 1; }));
  f.write(10);
  f.far_end.takes_snapshots = true;
  f.far_end.deliver();
  f.sim.run_for(300ms);  // it has its snapshot but accepts no entries yet
  const base::LogIndex all = f.replica->status().applied.plus(kForwarded);
  for (int i = 0; i < kForwarded; ++i) f.far_end.forward(std::string(4000, 'x'));
  f.sim.run_for(50ms);
  REQUIRE_LT(f.replica->status().applied, all);
  f.sim.run_for(30s);
  CHECK_EQ(f.replica->status().applied, all);
}

TEST_CASE("a log that stays half full for lagging members does not request a store sync for each entry") {
  CatchUpFixture f(64U << 20U);
  f.write(100);
  const int before = f.times_durable;
  f.write(200);
  CHECK_GT(f.times_durable, before);
  CHECK_LE(f.times_durable, before + 200 / 5);
}

}  // namespace replica
