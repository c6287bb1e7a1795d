// sim/etcd/kv/unfinished.h: clients that begin requests and do not end them, as lines of a trace.
//
//   unfinished 12 100000 5000     connects to some member, begins twelve puts with so many bytes each, and says nothing more. After so many
//                                 milliseconds the connection goes; 0: it stays to the end
//   unfinished 12 100000 0 http   the same with bodies of HTTP/1.1, each on a connection of its own
//
// Nobody answers them, and nobody judges that. All others have to be served as if these were not there.
#pragma once

#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/rpc/client.h"
#include "io/network.h"
#include "io/sim/decisions.h"
#include "sim/etcd/client/client_kind.h"
#include "sim/plan/plan.h"

namespace sim::etcd {

struct UnfinishedLine {
  std::uint32_t number = 0;  // of the line
  base::Duration at{};
  std::uint32_t requests = 0;
  std::uint32_t bytes = 0;   // of each
  base::Duration lasting{};  // of the connection; zero: to the end
  bool is_http = false;
};

std::string to_text(const UnfinishedLine& line);
// nullopt: the line is something else. invalid: it looks like one, and is none.
base::Result<std::optional<UnfinishedLine>> parse_unfinished_line(const Operation& line);

// Adds one such client after those that there are, in half of the seeds that have the younger faults (draw_more_faults()).
void draw_unfinished(io::sim::Decisions& decisions, Plan& plan);

class Unfinished final : private io::Timer {
 public:
  Unfinished(const io::World& world, const ClientSetting& setting, std::vector<UnfinishedLine> lines);
  ~Unfinished() { world_.clock.disarm(*this); }
  void start() { on_timer(); }

 private:
  struct Call final : rpc::ClientCall {
    void on_message(std::string_view) override {}
    void on_status(const rpc::Status&) override {}  // the member had enough of it
  };
  // Writes a request but for its last byte, and reads nothing.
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
    std::unique_ptr<rpc::Channel> channel;  // last: it goes before its calls
  };
  void on_timer() override;
  void begin(const UnfinishedLine& line);

  const io::World& world_;
  const std::vector<io::Address> servers_;
  std::deque<UnfinishedLine> lines_;  // by time
  std::list<Connection> connections_;
};

class UnfinishedClients final : public ClientKind {
 public:
  explicit UnfinishedClients(const Plan& plan) : lines_(plan.clients) {}

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return lines_.has(client); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

 private:
  ClientLines<UnfinishedLine> lines_;
  std::uint64_t requests_ = 0;
};

}  // namespace sim::etcd
