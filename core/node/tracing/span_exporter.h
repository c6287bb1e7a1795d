// core/node/tracing/span_exporter.h: sends spans to a collector with OTLP over gRPC.
//
// Spans are sent in batches, one batch at a time, after at most a few seconds. A collector that is down, slow or rejecting spans costs only
// the memory of the queue. As in etcd the queue is limited, and further spans are dropped. A batch is retried while the collector is
// unavailable, and dropped after any other error.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "core/node/config.h"
#include "core/rpc/client.h"
#include "io/clock.h"
#include "io/world.h"

namespace node::inline lockstep_internal {

class SpanExporter final : private rpc::ClientCall {
 public:
  static constexpr std::size_t kSpansMax = 2048;           // in the queue
  static constexpr std::size_t kSpanBytesMax = 4U << 20U;  // in the queue
  static constexpr std::size_t kBatchSpans = 512;
  static constexpr base::Duration kDelay = std::chrono::seconds(5);
  static constexpr base::Duration kTimeout = std::chrono::seconds(10);

  // Both outlive it.
  SpanExporter(const io::World& world, const TracingConfig& config);
  SpanExporter(const SpanExporter&) = delete;
  SpanExporter& operator=(const SpanExporter&) = delete;

  // `spans` is encoded as fields of ScopeSpans, each with its tag and length.
  void add(std::string spans, std::size_t count);
  // Sends up to one batch of queued spans now.
  void flush();

  std::uint64_t dropped() const { return dropped_; }

 private:
  struct Spans {
    std::string bytes;
    std::size_t count = 0;
  };

  void on_timer() { flush(); }
  void on_message(std::string_view message) override;
  void on_status(const rpc::Status& status) override;
  void arm();
  void drop_first();

  const io::World& world_;
  const TracingConfig& config_;
  const std::string resource_;  // encoded
  std::deque<Spans> waiting_;
  std::size_t waiting_spans_ = 0;
  std::size_t waiting_bytes_ = 0;
  std::size_t sent_ = 0;  // how many of the first items are in flight
  std::uint64_t dropped_ = 0;
  bool is_failing_ = false;                // the failure has been logged
  std::unique_ptr<rpc::Channel> channel_;  // from the first batch on
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace node
