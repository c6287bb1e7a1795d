// Defines make_wake_run() (bulk_run.h). A program in the member's process has many calls waiting while a migration and writes change rows.
//
// The promises: a waiting read runs again only after a change of a row that it has read, and the writes that one entry satisfies share
// their syncs.
#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <vector>

#include "sim/service/limits/bulk_run.h"
#include "sim/service/limits/guest.h"

namespace sim::service::inline lockstep_internal {

namespace {

// The run's choices, for BulkRun::draw().
constexpr std::uint64_t kSharedPrefix = 0;
constexpr std::uint64_t kTakerCount = 1;
constexpr std::uint64_t kTakesTokens = 2;
constexpr std::uint64_t kFirstWaiter = 3;
constexpr std::uint64_t kFirstWrite = 128;

constexpr std::uint64_t kWakeRows = 3000;
constexpr std::uint64_t kWaiterCount = 30;

class WakeRun final : public BulkRun {
 public:
  WakeRun(const Plan& plan, Findings& findings) : BulkRun(plan, findings) {
    // The size of each job is its position here.
    for (std::uint64_t i = 0; i < kWaiterCount; ++i) {
      const std::uint64_t shape = draw(kFirstWaiter + 2 * i, 3);
      Job job{shape == 0 ? Job::Kind::await_range : Job::Kind::await_rows, draw(kFirstWaiter + 2 * i + 1, kWakeRows), 1, 1, i};
      if (shape == 0) job.count = 10;
      if (shape == 1) job = {job.kind, job.first % 500, 100, 2, i};
      waiters_.push_back({job});
    }
  }

  struct Waiter {
    Job job;
    std::uint64_t run_count = 0;
    std::set<base::LogIndex> changes = {};  // the entries that have changed its rows
  };
  const std::vector<Waiter>& waiters() const { return waiters_; }
  std::size_t take_round_count() const { return take_times_.size(); }

 private:
  std::unique_ptr<io::sim::Program> start_client(io::sim::Node& /*node*/, std::uint32_t /*client*/) override {
    return std::make_unique<io::sim::Program>();
  }
  std::unique_ptr<io::sim::Program> start_guest(const io::World& world, const ::service::Machine& machine) override;

  BulkOptions prepare(io::sim::Node& node, std::uint32_t /*member*/, ::service::Options& options) override {
    options.local_port = std::make_shared<::service::LocalPort>(node.world());
    port_ = options.local_port.get();
    machine_ = nullptr;
    options.on_change = [this, &clock = node.world().clock](const std::string& table, std::string_view key, auto /*value*/) {
      if (table == "jobs" || table == "numbers") take_times_.insert(clock.now());
      if (table != "rows" || machine_ == nullptr) return;
      const std::uint64_t row = bulk_row_of(key);
      for (Waiter& waiter : waiters_) {
        if (waiter.job.has_row(row)) waiter.changes.insert(machine_->applied());
      }
    };
    const auto on_read = [this](const Job& job, bool is_end) { waiters_.at(job.size).run_count += is_end ? 1 : 0; };
    return {.key_prefix_bytes = draw(kSharedPrefix, 3) * 100, .rewrites = is_upgraded(), .on_read = on_read};
  }

  std::vector<Waiter> waiters_;
  std::set<base::Instant> take_times_;
  ::service::LocalPort* port_ = nullptr;         // the running member's
  const ::service::Machine* machine_ = nullptr;  // likewise, once it serves
};

class WakeGuest final : public Guest {
 public:
  WakeGuest(const io::World& world, ::service::LocalPort& port, const ::service::Machine& machine, WakeRun& run)
      : Guest(world, port), run_(run) {
    if (machine.tables().size(0) == 0) {
      run.set_stage("the rows are not written");
      perform(kBulkWritePath, {Job::Kind::fill, 0, kWakeRows, 1, 8}, [&run] { run.upgrade(); });
      return;
    }
    run.set_stage("the migration does not finish");
    for (const WakeRun::Waiter& waiter : run.waiters()) begin(kBulkReadPath, waiter.job);
    when([&machine] { return machine.header().version == 2 && machine.state().incomplete_fills().empty(); }, [this] { write(); });
  }

 private:
  void write() {
    if (write_count_ == 40) return check_reads();
    run_.set_stage("a write has no response");
    perform(kBulkWritePath, {Job::Kind::overwrite, run_.draw(kFirstWrite + write_count_++, kWakeRows), 1}, [this] { write(); });
  }

  void check_reads() {
    constexpr std::uint64_t kOtherRunsMax = 4;  // the first, and those for the version and the migration's start and end
    for (const WakeRun::Waiter& waiter : run_.waiters()) {
      if (waiter.run_count <= kOtherRunsMax + waiter.changes.size()) continue;
      return run_.fail("a waiting read has run " + std::to_string(waiter.run_count) + " times, but only " +
                       std::to_string(waiter.changes.size()) + " entries have changed its rows");
    }
    begin_burst();
  }

  void begin_burst() {
    run_.set_stage("the waiting writes do not get their turn");
    const std::uint64_t count = 200 + run_.draw(kTakerCount, 2800);
    const bool takes_tokens = run_.draw(kTakesTokens, 2) == 0;
    for (std::uint64_t i = 0; i < count; ++i)
      takers_.push_back(&begin(kBulkTakePath, {takes_tokens ? Job::Kind::take_token : Job::Kind::take_job}));
    alarms_.after(std::chrono::milliseconds(500), [=, this] {
      begin(kBulkWritePath, {takes_tokens ? Job::Kind::add_tokens : Job::Kind::add_jobs, 0, count});
      const auto has_taken = [](const Call* call) { return call->status == rpc::StatusCode::ok; };
      when([=, this] { return std::ranges::all_of(takers_, has_taken); }, [this] { check_burst(); });
    });
  }

  void check_burst() {
    if (run_.take_round_count() > 40 + takers_.size() / 20) {
      run_.fail("one write has satisfied " + std::to_string(takers_.size()) + " waiting ones, and they took " +
                std::to_string(run_.take_round_count()) + " turns");
    }
    run_.set_stage("");
  }

  WakeRun& run_;
  std::uint64_t write_count_ = 0;
  std::vector<const Call*> takers_;
};

std::unique_ptr<io::sim::Program> WakeRun::start_guest(const io::World& world, const ::service::Machine& machine) {
  machine_ = &machine;
  return std::make_unique<WakeGuest>(world, *port_, machine, *this);
}

}  // namespace

std::unique_ptr<BulkRun> make_wake_run(const Plan& plan, Findings& findings) { return std::make_unique<WakeRun>(plan, findings); }

}  // namespace sim::service
