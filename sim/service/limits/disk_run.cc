// Defines make_disk_run() (bulk_run.h). A client fills small disks, keeps writing in every way, and then purges most rows.
//
// The promises: no store ever lacks space for what was admitted, reads and erasures always work, and after the purge writes work again.
// Some runs enlarge the disks instead, after which all tasks must end, and a large write must work.
// All sizes are a sixty-fourth of a daemon's, so the disks stand for those of 200 to 400 MiB.
#include <algorithm>
#include <array>
#include <chrono>
#include <deque>
#include <functional>
#include <map>

#include "core/base/mark.h"
#include "sim/addresses.h"
#include "sim/alarms.h"
#include "sim/node/client/caller.h"
#include "sim/service/limits/bulk_run.h"

namespace sim::service::inline lockstep_internal {

namespace {

// The run's choices, for BulkRun::draw().
constexpr std::uint64_t kCapacity = 0;
constexpr std::uint64_t kHasLargerDisk = 1;
constexpr std::uint64_t kRowSizeClass = 2;
constexpr std::uint64_t kRowSize = 3;
constexpr std::uint64_t kUpgrade = 4;
constexpr std::uint64_t kPurge = 5;
constexpr std::uint64_t kFirstPressure = 6;

class DiskRun final : public BulkRun {
 public:
  using BulkRun::BulkRun;

  void enlarge_disks();

 private:
  std::unique_ptr<io::sim::Program> start_client(io::sim::Node& node, std::uint32_t client) override;
  BulkOptions prepare(io::sim::Node& node, std::uint32_t member, ::service::Options& options) override;
  void on_reached(std::uint32_t member, base::Mark mark) override;

  std::map<std::uint32_t, io::sim::Node*> nodes_;
};

class DiskClient final : public io::sim::Program {
 public:
  DiskClient(io::sim::Node& node, DiskRun& run, std::vector<io::Address> members)
      : run_(run),
        alarms_(node.world().clock),
        caller_(node.world(), {std::move(members), run.plan().faults_until, {}, "limits-server", "limits-next-server"},
                std::chrono::seconds(2)) {
    constexpr std::array<std::uint64_t, 3> kSizesMin = {70, 200, 600};
    const std::uint64_t size_min = kSizesMin.at(run.draw(kRowSizeClass, kSizesMin.size()));
    row_size_ = size_min + run.draw(kRowSize, 2 * size_min);
    batch_ = (24U << 10U) / (row_size_ + 16);
    alarms_.after(run.plan().duration - std::chrono::seconds(1), [this] {
      if (!stage_.empty()) run_.fail("a nearly full cluster is stuck: " + stage_);
    });
    enter("it takes no rows");
    send({Job::Kind::fill_spare, 0, 4 * batch_, 1, row_size_}, [this](bool /*is_taken*/) { fill(); });
  }

 private:
  using Then = std::function<void(bool is_taken)>;

  void enter(std::string stage) { run_.set_stage(stage_ = std::move(stage)); }

  // It repeats the request until that is executed, or refused for lack of space.
  void send(const Job& job, const Then& then) {
    caller_.ask(job.kind == Job::Kind::scan ? kBulkReadPath : kBulkWritePath, job.request(),
                [this, job, then](const rpc::Status& status, std::string_view /*response*/) {
                  const bool is_refused = status.code == rpc::StatusCode::resource_exhausted && status.message.contains("disk");
                  if (is_refused) run_.count("writes_refused_for_space");
                  if (is_refused && job.kind == Job::Kind::erase) run_.fail("an erasure was refused for lack of space");
                  if (is_refused || status.code == rpc::StatusCode::ok) return then(!is_refused);
                  alarms_.after(std::chrono::milliseconds(50), [this, job, then] { send(job, then); });
                });
  }

  // The store may find more space after a refusal.
  void fill() {
    send({Job::Kind::fill, row_count_, batch_, 1, row_size_}, [this](bool is_taken) {
      if (is_taken) row_count_ += batch_;
      if (is_taken) return fill();
      if (++refusal_count_ < 2) return alarms_.after(std::chrono::seconds(1), [this] { fill(); });
      enter("it does not respond to writes");
      press();
    });
  }

  void press() {
    constexpr std::uint64_t kPressureCount = 8;
    if (jobs_.empty() && pressure_count_ == kPressureCount) return purge();
    if (jobs_.empty()) plan_pressure();
    const Job job = jobs_.front();
    jobs_.pop_front();
    send(job, [this](bool is_taken) {
      alarms_.after(std::chrono::milliseconds(jobs_.empty() ? 600 : is_taken ? 5 : 50), [this] { press(); });
    });
  }

  void plan_pressure() {
    const auto draw = [this](std::uint64_t limit) { return run_.draw(kFirstPressure + draw_count_++, std::max<std::uint64_t>(limit, 1)); };
    const std::uint64_t step = 2 + draw(40);
    const std::uint64_t large_count = batch_ * (4 + draw(60));
    ++pressure_count_;
    switch (draw(8)) {
      case 0:
      case 1:  // in order, or one row of each page
        for (std::uint64_t i = 0, stride = draw(2) == 0 ? 1 : step, first = draw(row_count_); i < 30; ++i, first += batch_ * stride)
          jobs_.push_back({Job::Kind::overwrite, first % (row_count_ + 1), batch_, stride});
        return;
      case 2: return jobs_.push_back({Job::Kind::erase, draw(step), row_count_ / (8 * step), 8 * step});
      case 3: return jobs_.push_back({Job::Kind::overwrite_task, draw(row_count_), 8 + draw(batch_)});
      case 4:
        return jobs_.push_back({Job::Kind::fill_task, std::exchange(row_count_, row_count_ + large_count), large_count, 1, row_size_});
      case 5: return jobs_.push_back({Job::Kind::fill, std::exchange(row_count_, row_count_ + large_count), large_count, 1, row_size_});
      case 6:
        if (!std::exchange(has_upgraded_, true)) run_.upgrade();
        [[fallthrough]];
      default: return jobs_.push_back({Job::Kind::scan, draw(row_count_), 10});
    }
  }

  // Each way erases four rows in five.
  void purge() {
    enter("it does not erase rows");
    jobs_ = {{Job::Kind::scan, 0, 10}};
    const std::uint64_t way = run_.draw(kPurge, 4);
    if (way == 3) return enlarge();
    if (way == 0) jobs_.push_back({Job::Kind::purge_task, 0, batch_});
    for (std::uint64_t first = 1; way == 1 && first < 5; ++first) jobs_.push_back({Job::Kind::erase, first, row_count_ / 5 + 1, 5});
    for (std::uint64_t first = 0; way == 2 && first < row_count_; first += 5 * batch_)
      jobs_.push_back({Job::Kind::erase, first, 4 * batch_});
    go_on_purging();
  }

  void enlarge() {
    enter("its tasks do not end on larger disks");
    run_.enlarge_disks();
    batch_ *= 20;
    await_tasks();
  }

  void await_tasks() {
    if (run_.has_tasks()) return alarms_.after(std::chrono::milliseconds(500), [this] { await_tasks(); });
    enter("it takes no large write on larger disks");
    refill();
  }

  void go_on_purging() {
    if (jobs_.empty()) {
      enter("it takes no rows after a purge");
      return refill();
    }
    send(jobs_.front(), [this](bool is_taken) {
      if (!is_taken) run_.fail("the start of a purge was refused for lack of space");
      jobs_.pop_front();
      go_on_purging();
    });
  }

  void refill() {
    send({Job::Kind::fill, row_count_, batch_, 1, row_size_}, [this](bool is_taken) {
      if (is_taken) return enter("");
      alarms_.after(std::chrono::milliseconds(500), [this] { refill(); });
    });
  }

  DiskRun& run_;
  Alarms alarms_;
  Caller caller_;
  std::string stage_;
  std::uint64_t row_size_ = 0;
  std::uint64_t batch_ = 0;      // the rows of an ordinary write
  std::uint64_t row_count_ = 0;  // above all keys
  std::deque<Job> jobs_;
  int refusal_count_ = 0;
  std::uint64_t pressure_count_ = 0;
  std::uint64_t draw_count_ = 0;
  bool has_upgraded_ = false;
};

void DiskRun::enlarge_disks() {
  for (const auto& [member, node] : nodes_) node->disk_faults().capacity_bytes = 64U << 20U;
}

std::unique_ptr<io::sim::Program> DiskRun::start_client(io::sim::Node& node, std::uint32_t /*client*/) {
  std::vector<io::Address> members;
  members.reserve(plan().members);
  for (std::uint32_t member = 0; member < plan().members; ++member) members.push_back(client_address(member));
  return std::make_unique<DiskClient>(node, *this, std::move(members));
}

// If one disk is larger, its member must not admit more than the others can store.
BulkOptions DiskRun::prepare(io::sim::Node& node, std::uint32_t member, ::service::Options& options) {
  constexpr std::uint64_t kCapacityMin = 3200U << 10U;
  const bool is_larger = plan().members > 1 && member == draw(kHasLargerDisk, 2 * std::uint64_t{plan().members});
  if (nodes_.try_emplace(member, &node).second)
    node.disk_faults().capacity_bytes = (kCapacityMin + draw(kCapacity, kCapacityMin)) * (is_larger ? 2 : 1);

  node::Tuning& tuning = options.tuning;
  for (std::uint64_t* const limit :
       {&tuning.kept_bytes_max, &tuning.unmaterialised_bytes_max, &tuning.store_wal_bytes_max, &tuning.store_batch_bytes,
        &tuning.store_batch_rows, &tuning.store_vacuum_pages, &tuning.store_volume_bytes})
    *limit /= 64;
  const std::uint64_t upgrade = is_upgraded() ? 1 + draw(kUpgrade, 3) : 0;
  return {.rewrites = (upgrade & 1U) != 0, .drops = (upgrade & 2U) != 0};
}

void DiskRun::on_reached(std::uint32_t member, base::Mark mark) {
  if (mark == base::Mark::store_without_space) fail("the store of member " + member_name(member) + " has no space for what was admitted");
}

}  // namespace

std::unique_ptr<BulkRun> make_disk_run(const Plan& plan, Findings& findings) { return std::make_unique<DiskRun>(plan, findings); }

}  // namespace sim::service
