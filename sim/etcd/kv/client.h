// sim/etcd/kv/client.h: one simulated client: gRPC or JSON over a simulated stream, one request at a time.
//
// A request starts at its own time, or when the one before it has ended. It is sent once: like etcd's stock
// client this one does not repeat a write whose outcome is open. A lost connection is dialled again. Where there are several
// members a client that got no answer goes to another one, and now and then it does so for no reason.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "core/rpc/client.h"
#include "io/world.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/etcd/kv/operation.h"
#include "sim/etcd/kv/removals.h"
#include "sim/etcd/kv/request_line.h"
#include "sim/tenant.h"

namespace sim::etcd::inline lockstep_internal {

struct ClientOperation {
  std::uint32_t number = 0;
  base::Duration at{};
  KvOperation operation;
};

struct ClientOptions {
  std::uint32_t client = 0;
  std::vector<io::Address> servers;
  bool speaks_json = false;  // to the gateway, instead of gRPC
  bool speaks_gzip = false;
  Library library = Library::own;
  // Goes to any of them, and stays with one that answers only from this time on; what was to be asked since then is asked anew, as
  // another request, until somebody answers. None: it begins with the first, and asks once,
  // or again where it is told to.
  std::optional<base::Duration> roams_until;
  base::Duration calm_from = base::Duration::max();  // what was asked since then is asked until it is answered
  base::Duration request_timeout = std::chrono::seconds(8);  // a little more than the server's own
  base::Duration redial_delay = std::chrono::milliseconds(100);
  const Removals* removals = nullptr;  // null: nobody knows
  Machines* machines = nullptr;        // learns how long requests take; may be null
};

// Idle -> waiting (for its time or a connection) -> asking -> …
class Client final : private rpc::ClientCall, private rpc::ChannelListener {
 public:
  // `is_finished` becomes true once the last operation has been answered with a result.
  Client(const io::World& world, ClientOptions options, std::vector<ClientOperation> operations, KvOracle& oracle, bool& is_finished);
  void start();

 private:
  void on_timer();
  void on_end_of_turn();
  void on_message(std::string_view message) override;
  void on_status(const rpc::Status& status) override;
  void on_connected() override;
  void on_disconnected(const base::Error& why) override;

  void go_on();
  void dial();
  void ask();
  void skip_overdue_disturbances();
  bool wants_to_roam(std::uint32_t number);
  void go_elsewhere(std::uint64_t why);
  void insist();
  std::optional<Removals::State> removal() const;
  void judge_removal();
  void report_wait(const rpc::Status& status) const;

  const io::World& world_;
  const ClientOptions options_;
  KvOracle& oracle_;
  std::deque<ClientOperation> operations_;
  ClientOperation asked_;
  base::Instant asked_at_;
  std::uint32_t insisted_ = 0;  // how often anything was
  std::size_t server_ = 0;
  std::uint32_t roamed_ = UINT32_MAX;  // the request before which it last went elsewhere for no reason
  std::unique_ptr<RequestLine> channel_;
  base::Instant dial_again_at_;
  base::Instant dialled_at_;
  bool is_asking_ = false;
  bool has_answer_ = false;
  bool will_go_on_ = false;
  bool gives_up_channel_ = false;
  Request request_;
  std::optional<Removals::State> removal_when_asked_;
  bool& is_finished_;
  io::Timer timer_{[this] { on_timer(); }};
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace sim::etcd
