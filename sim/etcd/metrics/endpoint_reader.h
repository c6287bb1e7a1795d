// sim/etcd/metrics/endpoint_reader.h: a client that reads pages of members, one after the other, by plain HTTP.
//
//   waiting for its time -> connecting -> reading -> waiting …
//
// What does not come in time, or not whole, it goes without: the next page tells more.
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
#include "sim/etcd/client/client_kind.h"
#include "sim/etcd/metrics/metrics_plan.h"

namespace sim::etcd {

// A whole answer.
struct EndpointResponse {
  std::uint32_t machine = 0;
  std::uint64_t life = 0;  // of the machine, when it was asked
  std::string_view path;   // with its query
  int status = 0;
  std::string_view body;
};

class EndpointChecker {
 public:
  // Which process of the machine runs now.
  virtual std::uint64_t life(std::uint32_t machine) const = 0;
  virtual void on_page(const EndpointResponse& answer, const Subject& subject) = 0;

 protected:
  ~EndpointChecker() = default;
};

class EndpointReader final : private io::Timer, private io::EndOfTurn, private io::StreamHandler {
 public:
  EndpointReader(const io::World& world, const ClientSetting& setting, std::vector<MetricsLine> lines, EndpointChecker& judge);
  ~EndpointReader();
  void start() { on_timer(); }

 private:
  void on_timer() override;
  void on_end_of_turn() override;
  void on_readable() override;
  void on_writable() override;
  void on_closed(const base::Error& why) override { end(OperationEnd::refused, why.detail); }
  void ask();
  void end(OperationEnd how, const std::string& what);

  const io::World& world_;
  const ClientSetting setting_;
  EndpointChecker& judge_;
  std::deque<MetricsLine> lines_;       // the first is the one under way
  std::unique_ptr<io::Stream> stream_;  // null: waiting
  bool is_over_ = false;                // the stream goes when this turn ends
  std::uint32_t machine_ = 0;
  std::uint64_t life_ = 0;  // of the machine, when it was asked
  std::string question_;
  std::size_t sent_ = 0;  // bytes of it
  std::string received_;
};

}  // namespace sim::etcd
