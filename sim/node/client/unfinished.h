// sim/node/client/unfinished.h: clients that start requests and never finish them, and their plan lines.
//
//   unfinished 12 100000 5000     connects to some member, starts 12 calls of 100000 bytes each, and then stalls. It closes the
//                                 connection after 5000 milliseconds; 0 keeps it open until the end of the run.
//   unfinished 12 100000 0 http   the same with HTTP/1.1 bodies, each on its own connection
//
// No oracle checks these requests. The member must serve all other clients as if they did not exist.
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
#include "io/network.h"
#include "io/sim/decisions.h"
#include "sim/node/client/client_kind.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

struct UnfinishedLine {
  std::uint32_t number = 0;  // the line's number
  base::Duration at{};
  std::uint32_t requests = 0;
  std::uint32_t bytes = 0;   // per request
  base::Duration lasting{};  // how long the connection stays open; zero: until the end
  bool is_http = false;
};

std::string to_text(const UnfinishedLine& line);
// Returns nullopt for a line of another kind, and Code::invalid for a malformed line of this kind.
base::Result<std::optional<UnfinishedLine>> parse_unfinished_line(const Operation& line);

// Appends one such client in half of the seeds that have the additional faults (draw_more_faults()).
void draw_unfinished(io::sim::Decisions& decisions, Plan& plan);

// The application's method whose requests stay unfinished, in gRPC and in JSON.
struct UnfinishedPaths {
  std::string grpc;
  std::string http;
};

class Unfinished final {
 public:
  Unfinished(const io::World& world, const ClientSetting& setting, UnfinishedPaths paths, std::vector<UnfinishedLine> lines);
  void start() { on_timer(); }

 private:
  struct Call final : rpc::ClientCall {
    void on_message(std::string_view) override {}
    void on_status(const rpc::Status&) override {}  // the member ended the call
  };
  // Writes all of a request except its last byte, and reads nothing.
  struct HttpRequest final : io::StreamHandler {
    void on_readable() override { stream->pause_reading(true); }
    void on_writable() override;
    void on_closed(const base::Error&) override {}
    std::string unsent;
    std::unique_ptr<io::Stream> stream;
  };
  struct Connection {
    base::Instant until;
    std::deque<HttpRequest> http_requests;
    std::deque<Call> calls;
    std::unique_ptr<rpc::Channel> channel;  // declared last, so that it is destroyed before its calls
  };
  void on_timer();
  void begin(const UnfinishedLine& line);

  const io::World& world_;
  const std::vector<io::Address> servers_;
  const UnfinishedPaths paths_;
  std::deque<UnfinishedLine> lines_;  // by time
  std::list<Connection> connections_;
  io::Timer timer_{[this] { on_timer(); }};
};

class UnfinishedClients final : public ClientKind {
 public:
  UnfinishedClients(const Plan& plan, UnfinishedPaths paths) : paths_(std::move(paths)), lines_(plan.clients) {}

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return lines_.has(client); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

 private:
  const UnfinishedPaths paths_;
  ClientLines<UnfinishedLine> lines_;
  std::uint64_t requests_ = 0;
};

}  // namespace sim
