// Defines make_memory_run() (bulk_run.h). A program in the member's process scans a table, and opens many waiting calls and unread streams.
//
// The promise: the process allocates little more than the limits of its caches and of its clients allow. Each load would take at least
// twice that without its limit. The figure is the C library's, so a sanitizer's allocator makes every check pass.
#include <malloc.h>

#include <chrono>
#include <string>

#include "sim/service/limits/bulk_run.h"
#include "sim/service/limits/guest.h"

namespace sim::service::inline lockstep_internal {

namespace {

// The run's choices, for BulkRun::draw().
constexpr std::uint64_t kScannedRowSize = 0;
constexpr std::uint64_t kAwaitedRows = 1;
constexpr std::uint64_t kKeyPrefix = 2;
constexpr std::uint64_t kResponseSize = 3;

constexpr std::size_t kCacheBytes = 128U << 10U;  // each of the four
constexpr std::size_t kHeldCallBytes = 1U << 20U;
constexpr std::size_t kMemoryLimitBytes = 8U << 20U;
constexpr std::size_t kScannedBytes = 4U << 20U;

// Fails the run if the process has allocated more than it may since its construction.
class HeapCheck {
 public:
  HeapCheck(std::string what, std::size_t accounted_bytes) : what_(std::move(what)), accounted_bytes_(accounted_bytes) {}

  void end(BulkRun& run) const {
    constexpr std::size_t kSimulatorBytes = 1U << 20U;  // for the run's own records
    run.count("heap_checks");
    if (heap_bytes() <= before_ + accounted_bytes_ + accounted_bytes_ / 2 + kSimulatorBytes) return;
    run.fail("the member has allocated far more than the " + std::to_string(accounted_bytes_) + " bytes that its limits allow for " +
             what_);
  }

 private:
  static std::size_t heap_bytes() {
    const struct mallinfo2 heap = ::mallinfo2();
    return heap.uordblks + heap.hblkhd;
  }

  std::string what_;
  std::size_t accounted_bytes_;
  std::size_t before_ = heap_bytes();
};

class MemoryGuest final : public Guest {
 public:
  MemoryGuest(const io::World& world, ::service::LocalPort& port, BulkRun& run) : Guest(world, port), run_(run) {
    const std::uint64_t row_size = 256U << run.draw(kScannedRowSize, 8);
    rows_ = {Job::Kind::fill, 0, kScannedBytes / row_size, 1, row_size};
    run.set_stage("the rows are not written");
    // The store has written them, and is at rest, after this long.
    perform(kBulkWritePath, rows_, [this] { alarms_.after(std::chrono::seconds(12), [this] { scan(); }); });
  }

 private:
  void scan() {
    run_.set_stage("the scan has no response");
    perform(kBulkReadPath, {Job::Kind::scan, 0, rows_.count}, [this] { wait(); });
  }

  // The calls come in waves, so that most are refused before the next begin.
  void wait() {
    if (wave_count_ == 0) check_.emplace("waiting calls", kHeldCallBytes + 4 * kCacheBytes);
    if (++wave_count_ > kWaves) return follow();
    const std::uint64_t row_count = std::uint64_t{1} << (2 * run_.draw(kAwaitedRows, 5));
    for (std::uint64_t i = 0; i < 2000 / row_count + 20; ++i)
      begin(kBulkReadPath, {Job::Kind::await_rows, rows_.count + (wave_count_ * 4000 + i) * 2 * row_count, row_count, 2});
    alarms_.after(std::chrono::milliseconds(100), [this] { wait(); });
  }

  void follow() {
    constexpr std::size_t kWantedBytes = 16U << 20U;
    check_->end(run_);
    check_.emplace("unread streams", kMemoryLimitBytes / 4 + kHeldCallBytes);
    cancel_calls();
    const std::uint64_t size = 40'000U << run_.draw(kResponseSize, 3);
    alarms_.after(std::chrono::milliseconds(500), [this, size] {
      for (std::uint64_t i = 0; i < kWantedBytes / size; ++i) open_unread_stream({Job::Kind::respond, i, 0, 1, size});
      alarms_.after(std::chrono::seconds(1), [this] {
        check_->end(run_);
        run_.set_stage(unread_bytes() > 0 ? "" : "no stream has received a message");
      });
    });
  }

  static constexpr std::uint64_t kWaves = 4;

  BulkRun& run_;
  Job rows_;
  std::uint64_t wave_count_ = 0;
  std::optional<HeapCheck> check_;
};

class MemoryRun final : public BulkRun {
 public:
  using BulkRun::BulkRun;

 private:
  std::unique_ptr<io::sim::Program> start_client(io::sim::Node& /*node*/, std::uint32_t /*client*/) override {
    return std::make_unique<io::sim::Program>();
  }
  std::unique_ptr<io::sim::Program> start_guest(const io::World& world, const ::service::Machine& /*machine*/) override {
    return std::make_unique<MemoryGuest>(world, *port_, *this);
  }

  BulkOptions prepare(io::sim::Node& node, std::uint32_t /*member*/, ::service::Options& options) override {
    options.local_port = std::make_shared<::service::LocalPort>(node.world());
    port_ = options.local_port.get();
    options.config.memory_limit_bytes = kMemoryLimitBytes;
    options.tuning.held_call_bytes = kHeldCallBytes;
    options.tuning.store_page_cache_bytes = 2 * kCacheBytes;
    options.tuning.store_scan_cache_bytes = kCacheBytes;
    const auto on_read = [this](const Job& job, bool is_end) {
      if (job.kind != Job::Kind::scan) return;
      if (is_end) scan_check_->end(*this);
      else scan_check_.emplace("a scan", 4 * kCacheBytes);
    };
    return {.key_prefix_bytes = draw(kKeyPrefix, 3) * 100, .on_read = on_read};
  }

  ::service::LocalPort* port_ = nullptr;  // the running member's
  std::optional<HeapCheck> scan_check_;
};

}  // namespace

std::unique_ptr<BulkRun> make_memory_run(const Plan& plan, Findings& findings) { return std::make_unique<MemoryRun>(plan, findings); }

}  // namespace sim::service
