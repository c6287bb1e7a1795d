// core/node/discovery/register_client.h: registers a new member with a discovery service, and waits for the others (discovery reference
// §1).
//
//   idle -> [logging_in ->] reading_size -> reading_members -> registering -> reading_size -> reading_members -> over: the register is full
//                 ^                               ^                                                  \-> waiting: a member is missing
//                 \-- resting: no response        \----------- a member may have registered ------------/
//
// The result always comes from one response, at one revision. A watch only signals when to read again, and periodic requests check that the
// service is alive. A failed request is retried at the next endpoint, with a longer backoff after each round.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/node/discovery/cluster_finder.h"
#include "core/node/discovery/register.h"
#include "core/rpc/client.h"
#include "io/world.h"

namespace node::inline lockstep_internal {

struct RegisterConfig {
  std::string token;                   // the token of the new cluster, which is also part of its members' IDs
  std::vector<io::Address> endpoints;  // at least one
  base::Duration dial_timeout = std::chrono::seconds(2);
  base::Duration request_timeout = std::chrono::seconds(5);
  base::Duration keepalive_time = std::chrono::seconds(2);  // the silence before a ping, while it waits for others
  base::Duration keepalive_timeout = std::chrono::seconds(6);
  base::Duration longest_rest = std::chrono::seconds(256);  // the maximum backoff after a round in which no endpoint responds
  std::string user = {};                                    // empty: do not authenticate
  std::string password = {};
};

class RegisterClient final : public ClusterFinder {
 public:
  // `world` outlives it. Its network reaches the endpoints.
  RegisterClient(const io::World& world, RegisterConfig config);
  RegisterClient(const RegisterClient&) = delete;
  RegisterClient& operator=(const RegisterClient&) = delete;
  ~RegisterClient() override;

  void find(const Config& self, FoundClusterListener& listener) override;
  void stop() override;
  void pass_over() override;

 private:
  enum class Stage : std::uint8_t { idle, logging_in, reading_size, reading_members, registering, waiting, resting, over };

  struct Question final : rpc::ClientCall {
    explicit Question(RegisterClient& of) : client(of) {}
    void on_message(std::string_view message) override { answer = message; }
    void on_status(const rpc::Status& status) override { client.on_answer(status); }
    RegisterClient& client;
    std::string answer;
  };
  struct Watch final : rpc::ClientCall {
    explicit Watch(RegisterClient& of) : client(of) {}
    void on_message(std::string_view message) override { client.on_news(message); }
    void on_status(const rpc::Status& status) override { client.on_watch_over(status); }
    RegisterClient& client;
  };

  void on_timer();
  void on_end_of_turn();
  void on_answer(const rpc::Status& status);
  void on_news(std::string_view message);
  void on_watch_over(const rpc::Status& status);

  void connect();
  void log_in();
  void read_size();
  void read_members();
  void warn_of_namesake(const std::vector<RegisteredMember>& members);
  void register_self();
  void wait_for_others(std::int64_t revision);
  void on_logged_in(const rpc::Status& status);
  void on_size();
  void on_members();
  void send_request(Stage stage, std::string_view path, std::string_view request, base::Duration timeout);
  void read_again();
  void fail_over(const std::string& why);  // to the next endpoint
  void end(base::Result<FoundCluster> found);
  void disconnect();

  const io::World& world_;
  const RegisterConfig config_;
  const std::string endpoints_text_;
  FoundClusterListener* listener_ = nullptr;
  std::string own_key_;
  std::string own_text_;

  Stage stage_ = Stage::idle;
  std::size_t next_endpoint_ = 0;
  std::size_t failures_ = 0;  // since the last success
  bool is_registered_ = false;
  std::size_t size_ = 0;
  std::vector<std::string> known_;  // keys of members that the log has named
  std::string auth_token_;
  std::optional<base::Result<FoundCluster>> found_;  // reported at the end of the turn

  Question question_{*this};
  Watch watch_{*this};
  std::unique_ptr<rpc::Channel> channel_;  // destroyed before the calls
  io::Timer timer_{[this] { on_timer(); }};
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace node
