// sim/etcd/kv/bursts.h: clients that send a burst of requests over one connection, and their plan lines.
//
//   together 60 100 80        sends 60 transactions without waiting for responses. Each reads 100 keys of 80 bytes.
//   together 300 4 1 stale    the reads are serializable, so the member serves each transaction as it arrives
//
// Multithreaded programs that share one client behave like this. The KV oracle checks the responses. The client never retries.
#pragma once

#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/rpc/client.h"
#include "io/sim/decisions.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/node/client/client_kind.h"
#include "sim/plan/plan.h"

namespace sim::etcd::inline lockstep_internal {

struct BurstLine {
  std::uint32_t number = 0;  // the line's number
  base::Duration at{};
  std::uint32_t requests = 0;
  std::uint32_t reads = 0;      // per request
  std::uint32_t key_bytes = 0;  // per key
  bool is_stale = false;
};

std::string to_text(const BurstLine& line);
// Returns nullopt for a line of another kind, and Code::invalid for a malformed line of this kind.
base::Result<std::optional<BurstLine>> parse_burst_line(const Operation& line);

// Appends one such client in half of the seeds.
void draw_bursts(io::sim::Decisions& decisions, Plan& plan);

class BurstClient final {
 public:
  BurstClient(const io::World& world, const ClientSetting& setting, std::vector<BurstLine> lines, KvOracle& oracle);
  ~BurstClient();
  void start() { on_timer(); }

 private:
  struct Batch;
  class Call final : public rpc::ClientCall {
   public:
    Call(BurstClient& owner, Batch& batch, Request request) : owner_(owner), batch_(batch), request_(std::move(request)) {}
    const Request& request() const { return request_; }

   private:
    void on_message(std::string_view message) override;
    void on_status(const rpc::Status& status) override;

    BurstClient& owner_;
    Batch& batch_;
    const Request request_;
    bool has_answer_ = false;
  };
  struct Batch {
    std::deque<Call> calls;
    std::size_t open = 0;
    std::uint32_t member = 0;
    base::Instant progressed_at;            // when it began, or its latest call ended
    std::unique_ptr<rpc::Channel> channel;  // declared last, so that it is destroyed before its calls
  };

  void on_timer();
  void on_end_of_turn();
  void begin(const BurstLine& line);

  const io::World& world_;
  const ClientSetting setting_;
  KvOracle& oracle_;
  std::deque<BurstLine> lines_;  // by time
  std::list<Batch> batches_;
  io::Timer timer_{[this] { on_timer(); }};
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

class BurstClients final : public ClientKind {
 public:
  BurstClients(const Plan& plan, KvOracle& oracle) : oracle_(oracle), lines_(plan.clients) {}

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return lines_.has(client); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

 private:
  KvOracle& oracle_;
  ClientLines<BurstLine> lines_;
  std::uint64_t requests_ = 0;
};

}  // namespace sim::etcd
