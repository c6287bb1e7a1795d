// sim/node/metrics/endpoint_reader.h: a client that reads the members' endpoints over plain HTTP, one at a time.
//
//   waiting for the next line -> connecting -> reading -> waiting …
//
// It drops a late or incomplete response without a retry, because the next one has newer data.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "io/clock.h"
#include "io/loop.h"
#include "io/network.h"
#include "sim/node/client/client_kind.h"
#include "sim/node/metrics/metrics_plan.h"

namespace sim::inline lockstep_internal {

// A complete response.
struct EndpointResponse {
  std::uint32_t machine = 0;
  std::uint64_t life = 0;  // the machine's incarnation when the request was sent
  std::string_view path;   // with its query
  int status = 0;
  std::string_view body;
};

class EndpointChecker {
 public:
  // The machine's current incarnation.
  virtual std::uint64_t life(std::uint32_t machine) const = 0;
  virtual void on_page(const EndpointResponse& answer, const Subject& subject) = 0;

 protected:
  ~EndpointChecker() = default;
};

class EndpointReader final : private io::StreamHandler {
 public:
  EndpointReader(const io::World& world, const ClientSetting& setting, std::vector<MetricsLine> lines, EndpointChecker& judge);
  void start() { on_timer(); }

 private:
  void on_timer();
  void on_end_of_turn();
  void on_readable() override;
  void on_writable() override;
  void on_closed(const base::Error& why) override { end(OperationEnd::refused, why.detail); }
  void send_request();
  void end(OperationEnd how, const std::string& what);

  const io::World& world_;
  const ClientSetting setting_;
  EndpointChecker& judge_;
  std::deque<MetricsLine> lines_;       // the first is in progress
  std::unique_ptr<io::Stream> stream_;  // null: waiting
  bool is_over_ = false;                // the stream is destroyed at the end of this turn
  std::uint32_t machine_ = 0;
  std::uint64_t life_ = 0;  // the machine's incarnation when the request was sent
  base::Instant asked_at_;
  std::string question_;
  std::size_t sent_ = 0;  // request bytes sent so far
  std::string received_;
  io::Timer timer_{[this] { on_timer(); }};
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace sim
