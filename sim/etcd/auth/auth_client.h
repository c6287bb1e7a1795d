// sim/etcd/auth/auth_client.h: a simulated client that sends one request at a time, as a user or anonymously (auth_plan.h).
//
// A client with a password logs in whenever it has no token. It uses the user's current password, and may switch to another member right
// after the login. Sometimes it sends an earlier token. It retries changes to users and roles, and all requests of the recovery phase,
// until it gets a definite response.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/world.h"
#include "sim/etcd/auth/auth_oracle.h"
#include "sim/etcd/auth/auth_plan.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/etcd/lease/lease_oracle.h"
#include "sim/node/client/caller.h"
#include "sim/node/client/client_kind.h"

namespace sim::etcd::inline lockstep_internal {

using ScheduledAuthLine = Scheduled<AuthLine>;

// The oracles that check the responses to these clients.
struct AuthOracles {
  KvOracle& answers;
  LeaseOracle& leases;
  AuthOracle& users;
};

class AuthClient final {
 public:
  // Sets `is_finished` once every request of the recovery phase has a response. All references must outlive the client.
  AuthClient(const io::World& world, ClientSetting setting, base::Duration faults_until, const std::vector<ScheduledAuthLine>& lines,
             AuthOracles judges, bool& is_finished);
  void start() { run_next_line(); }

 private:
  void on_timer() { run_next_line(); }
  void run_next_line();
  void run_next_line_after(base::Duration delay);

  void do_line(const ScheduledAuthLine& scheduled);
  void log_in(const ScheduledAuthLine& scheduled, const std::string& password);
  void send_line_request(const ScheduledAuthLine& scheduled);
  void send_kv_request(const ScheduledAuthLine& scheduled);
  void send_lease_request(const ScheduledAuthLine& scheduled, AuthRequest request);
  void send(const ScheduledAuthLine& scheduled, AuthRequest request, Caller::Then judge);
  void report_request(const ScheduledAuthLine& scheduled, const std::string& words);
  void report_response(const ScheduledAuthLine& scheduled, const rpc::Status& status);
  // Finishes the line, or schedules a retry.
  void end(const ScheduledAuthLine& scheduled, const rpc::Status& status);
  // Whether the line is retried until it gets a definite response.
  bool must_be_decided(const ScheduledAuthLine& scheduled) const;
  void drop_token(const std::string& user);
  AuthQuery make_query(const ScheduledAuthLine& scheduled, AuthRequest request) const;
  base::Duration now() const { return world_.clock.now().since_start(); }

  const io::World& world_;
  const ClientSetting setting_;
  const base::Duration faults_until_;
  AuthOracles oracles_;
  bool& is_finished_;
  std::deque<ScheduledAuthLine> lines_;      // by time
  std::map<std::string, HeldToken> tokens_;  // by user
  std::map<std::string, HeldToken> former_tokens_;
  std::uint32_t logins_ = 0;
  Caller caller_;
  std::uint32_t requests_ = 0;
  bool is_asking_ = false;
  bool has_logged_in_ = false;  // a login was attempted for this line
  bool has_seen_calm_ = false;
  base::Instant next_at_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace sim::etcd
