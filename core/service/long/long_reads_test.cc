#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "core/service/client/client.h"
#include "core/service/testing/features_cluster.h"

namespace service::testing {
namespace {

constexpr std::uint32_t kRowCount = 3000;

rpc::ChannelOptions small_window() {
  rpc::ChannelOptions options;
  options.stream_window_bytes = 1024;
  return options;
}

class ReportCluster : public FeaturesCluster {
 public:
  explicit ReportCluster(std::size_t size = 1) : FeaturesCluster(size) {
    for (const auto& member : members) {
      member->options.limits.long_batch_bytes = 1000;
      member->options.limits.unread_bytes_max = 1000;
    }
  }

  void start_with_rows() {
    start();
    Row load = counted("k", kRowCount, "owner");
    load.set_value("old");
    REQUIRE_EQ(run(0, "Load", load), "");
  }
  // Returns an export whose client reads no further than its first messages.
  std::unique_ptr<TestStream> begin_export(std::size_t member = 0) {
    auto stream = open(member, "Export", {}, {}, small_window());
    wait_until([&] { return !stream->rows.empty() || stream->end; });
    stream->channel.pause_receiving(*stream, true);
    return stream;
  }
  std::string read_rest(TestStream& stream) {
    stream.channel.pause_receiving(stream, false);
    wait_until([&] { return stream.end.has_value(); });
    return *stream.end;
  }
  void overwrite_rows(const std::string& value) {
    Row load = counted("k", kRowCount, "owner");
    load.set_value(value);
    REQUIRE_EQ(run(0, "Load", load), "");
  }
  double running_count() { return metric(0, "lockstep_service_long_reads"); }
};

TEST_CASE("a long read sees each write that was acknowledged before it, on any member") {
  ReportCluster cluster(3);
  cluster.start();
  for (std::size_t i = 0; i < 9; ++i) {
    cluster.put(0, row("a", "first", "ann"));
    cluster.put(0, row("a", std::to_string(i), "ann"));
    CHECK_EQ(cluster.run(i % 3, "Report", row("")), "a=" + std::to_string(i) + " versions=12 ");
    CHECK_EQ(cluster.run(i % 3, "Report", row("", "", "ann")), "a=" + std::to_string(i) + " ");
  }
}

TEST_CASE("all messages of a long cursor come from the state at its beginning") {
  ReportCluster cluster;
  cluster.start_with_rows();
  const auto stream = cluster.begin_export();
  for (const char* const value : {"new", "newer", "newest"}) cluster.overwrite_rows(value);
  REQUIRE_EQ(cluster.run(0, "Purge", counted("k1", 500)), "");
  cluster.put(0, row("k9x", "added"));
  cluster.sim.run_for(10s);
  REQUIRE_LT(stream->rows.size(), kRowCount);

  CHECK(cluster.read_rest(*stream).starts_with("OK"));
  CHECK_EQ(stream->rows.size(), kRowCount + 1);  // with the row `versions`
  CHECK_EQ(std::ranges::count(stream->values, "old"), kRowCount);
  cluster.sim.run_for(1s);
  CHECK_EQ(cluster.running_count(), 0);
}

TEST_CASE("a long cursor cannot be resumed") {
  ReportCluster cluster;
  cluster.start_with_rows();
  const auto stream = cluster.begin_export();
  const rpc::CallOptions resumed{std::nullopt, {{std::string(kPositionHeader), stream->metadata}}};
  CHECK_EQ(cluster.run(0, "Export", row("k1"), resumed), rpc::to_text(long_stream_broken()));
}

TEST_CASE("long reads wait for a lane, which a cancelled or a stalled one gives up") {
  ReportCluster cluster;
  cluster[0].options.limits.long_reads_max = 1;
  cluster.start_with_rows();
  auto stream = cluster.begin_export();
  auto report = cluster.open(0, "Report", row("k2999"));
  cluster.sim.run_for(1s);
  CHECK_FALSE(report->end.has_value());
  CHECK_EQ(cluster.get(0, "k1"), "old");
  stream.reset();
  CHECK_EQ(cluster.outcome(*report), "k2999=old ");

  stream = cluster.begin_export();
  cluster.sim.run_for(60s);
  CHECK_EQ(cluster.running_count(), 1);
  CHECK_EQ(cluster.run(0, "Report", row("k2999")), "k2999=old ");
  CHECK_EQ(cluster.read_rest(*stream), rpc::to_text(long_read_stalled()));
}

TEST_CASE("a long read fails when its state needs too much memory or disk space") {
  ReportCluster cluster;
  std::string resource;
  SUBCASE("memory") {
    resource = "memory";
    cluster[0].options.limits.long_key_bytes_max = 5000;
  }
  SUBCASE("disk space") {
    resource = "disk space";
    node::Tuning& tuning = cluster[0].options.tuning;
    tuning.store_wal_bytes_max = tuning.store_snapshot_wal_bytes = tuning.store_snapshot_wal_bytes_max = 1U << 20U;
  }
  cluster.start_with_rows();
  const auto stream = cluster.begin_export();
  for (const char letter : {'a', 'b', 'c'}) {
    cluster.overwrite_rows(std::string(400, letter));
    cluster.sim.run_for(1s);
  }
  CHECK_EQ(cluster.running_count(), 0);
  CHECK_EQ(cluster.read_rest(*stream), rpc::to_text(long_read_outgrown(resource)));
  CHECK_EQ(cluster.run(0, "Report", row("k2999")), "k2999=" + std::string(400, 'c') + " ");
}

TEST_CASE("a long read does not pay for the keys that later ones have kept") {
  ReportCluster cluster;
  cluster[0].options.limits.long_key_bytes_max = 100'000;  // more than all keys need
  cluster.start_with_rows();
  const auto stream = cluster.begin_export();
  for (int i = 0; i < 12; ++i) {
    const auto later = cluster.begin_export();
    cluster.overwrite_rows(std::to_string(i));
    CHECK_EQ(cluster.run(0, "Report", row("k2999")), "k2999=" + std::to_string(i) + " ");
  }
  CHECK(cluster.read_rest(*stream).starts_with("OK"));
}

TEST_CASE("a long read gives way when overwritten large rows fill the disk") {
  ReportCluster cluster;
  cluster[0].options.tuning.log_segment_bytes = 1U << 20U;
  cluster[0].options.tuning.store_volume_bytes = 1U << 20U;
  cluster[0].machine.disk_faults().capacity_bytes = 100U << 20U;
  cluster.start_with_rows();
  const auto stream = cluster.begin_export();
  int refused_count = 0;
  for (int i = 0; i < 300; ++i) {
    // Each volume keeps a row, so none becomes empty.
    refused_count += cluster.run(0, "Put", row("small" + std::to_string(i), std::string(1000, 's'))).empty() ? 0 : 1;
    refused_count += cluster.run(0, "Put", row("large", std::string(400'000, 'l'))).empty() ? 0 : 1;
    cluster.sim.run_for(200ms);
  }
  CHECK_EQ(refused_count, 0);
  CHECK_EQ(cluster.read_rest(*stream), rpc::to_text(long_read_outgrown("disk space")));
}

TEST_CASE("a long read that waits ends when its caller's credentials are revoked") {
  ReportCluster cluster;
  bool is_revoked = false;
  cluster[0].options.limits.long_reads_max = 1;
  cluster[0].options.config.election_timeout = 5s;
  cluster[0].make_service = [&is_revoked] {
    auto service = std::make_unique<Features>();
    service->authenticate_with([&is_revoked](const lockstep::Metadata& metadata) -> lockstep::Result<std::string> {
      if (is_revoked && metadata.bearer_token() == "old") return lockstep::Error{lockstep::Code::unauthenticated, "revoked"};
      return std::string("ann");
    });
    return service;
  };
  cluster.start_with_rows();
  const auto stream = cluster.begin_export();
  const auto report = cluster.open(0, "Report", row("k"), {std::nullopt, {{"authorization", "Bearer old"}}});
  cluster.sim.run_for(1s);
  is_revoked = true;
  CHECK(cluster.outcome(*report).starts_with("UNAUTHENTICATED"));
}

TEST_CASE("a member stops while long reads run and wait") {
  ReportCluster cluster;
  cluster[0].options.limits.long_reads_max = 2;
  cluster.start_with_rows();
  const auto stream = cluster.begin_export();
  cluster[0].machine.disk_faults().read = {1ms, 2ms, 0, {}};
  const auto working = cluster.open(0, "Report", row("k"));
  const auto waiting = cluster.open(0, "Report", row("k"));
  cluster.wait_until([&] { return cluster.running_count() == 2; });
  cluster.sim.run_for(10ms);
  cluster[0].stop();
  cluster.wait_until([&] { return cluster[0].is_stopped; });
  CHECK(cluster.outcome(*working).starts_with("UNAVAILABLE"));
  CHECK(cluster.outcome(*waiting).starts_with("UNAVAILABLE"));
}

TEST_CASE("a client gives a long read more time than an attempt has") {
  ReportCluster cluster;
  cluster.start_with_rows();
  cluster.sim.run_for(5s);
  cluster[0].machine.disk_faults().read = {500ms, 501ms, 0, {}};
  const io::Clock& clock = cluster.client.world().clock;
  const base::Instant began = clock.now();
  Client client(cluster.client.world(), {cluster.address(0)});
  std::optional<rpc::Status> end;
  Row report;
  client.call_read("/features.Rows/Report", row("k").SerializeAsString(), began + 1h, [&](rpc::Status status, const std::string& bytes) {
    end = std::move(status);
    REQUIRE(report.ParseFromString(bytes));
  });
  cluster.wait_until([&] { return end.has_value(); }, 2h);

  CHECK_EQ(report.count(), kRowCount);
  CHECK_GT(clock.now() - began, Client::kAttemptTimeoutMax);
}

}  // namespace
}  // namespace service::testing
