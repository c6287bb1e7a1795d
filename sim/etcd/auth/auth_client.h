// sim/etcd/auth/auth_client.h: one simulated client that is somebody, or nobody (auth_plan.h): one request at a time.
//
// Whoever is known by a password logs in when he has no token, with the password that he has by then, and may go to another member at once. Now and then
// he shows a token that he had before. Changes of users and roles, and what is asked in
// the calm, are asked until somebody decides.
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
#include "sim/etcd/client/client_kind.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/etcd/lease/caller.h"
#include "sim/etcd/lease/lease_oracle.h"

namespace sim::etcd {

struct ScheduledAuthLine {
  std::uint32_t number = 0;
  base::Duration at{};
  AuthLine line;
};

// Who judges what such clients are told.
struct AuthOracles {
  KvOracle& answers;
  LeaseOracle& leases;
  AuthOracle& users;
};

class AuthClient final : private io::Timer {
 public:
  // `is_finished` becomes true once all that was asked in the calm has been answered. All references outlive it.
  AuthClient(const io::World& world, ClientSetting setting, base::Duration faults_until, const std::vector<ScheduledAuthLine>& lines,
             AuthOracles judges, bool& is_finished);
  ~AuthClient();
  void start() { go_on(); }

 private:
  void on_timer() override { go_on(); }
  void go_on();
  void go_on_soon(base::Duration delay);

  void do_line(const ScheduledAuthLine& scheduled);
  void log_in(const ScheduledAuthLine& scheduled, const std::string& password);
  void ask(const ScheduledAuthLine& scheduled);
  void ask_kv(const ScheduledAuthLine& scheduled);
  void ask_lease(const ScheduledAuthLine& scheduled, AuthRequest request);
  void send(const ScheduledAuthLine& scheduled, AuthRequest request, Caller::Then judge);
  void tell_asked(const ScheduledAuthLine& scheduled, const std::string& words);
  void tell_ended(const ScheduledAuthLine& scheduled, const rpc::Status& status);
  // The line is over, or is done again.
  void end(const ScheduledAuthLine& scheduled, const rpc::Status& status);
  // It is asked until somebody decides.
  bool must_be_decided(const ScheduledAuthLine& scheduled) const;
  void drop_token(const std::string& user);
  AuthQuery question(const ScheduledAuthLine& scheduled, AuthRequest request) const;
  base::Duration now() const { return world_.clock.now().since_start(); }

  const io::World& world_;
  const ClientSetting setting_;
  const base::Duration faults_until_;
  AuthOracles judges_;
  bool& is_finished_;
  std::deque<ScheduledAuthLine> lines_;      // by time
  std::map<std::string, HeldToken> tokens_;  // by user
  std::map<std::string, HeldToken> former_tokens_;
  std::uint32_t logins_ = 0;
  Caller caller_;
  std::uint32_t requests_ = 0;
  bool is_asking_ = false;
  bool has_logged_in_ = false;  // for this line, or tried to
  bool has_seen_calm_ = false;
  base::Instant next_at_;
};

}  // namespace sim::etcd
