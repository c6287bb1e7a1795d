// apps/lockstep/doctor/probe.h: sends all of the doctor's requests to one endpoint.
//
//   asking (-> logging in -> asking) -> users or work -> pages -> over
//
// The probe sends Status and MemberList first, and fetches three HTTP endpoints concurrently. Only the login and AuthStatus need a quorum.
// A user's service has neither. No request modifies the cluster.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "apps/lockstep/bench/run.h"
#include "apps/lockstep/client/login.h"
#include "apps/lockstep/doctor/facts.h"
#include "apps/lockstep/doctor/http_fetch.h"
#include "core/rpc/client.h"

namespace lockstep {

struct Timeouts {
  base::Duration dial = std::chrono::seconds(2);     // until the server's first bytes
  base::Duration command = std::chrono::seconds(5);  // until the response
};

class Probe final : private rpc::ChannelListener {
 public:
  // `world`, `pages` and `login` must outlive the probe. `is_given` means that the operator named the address; only such an address
  // receives the password. Other addresses receive the token of `login` if `may_have_token` is set.
  Probe(BenchWorld& world, io::tls::Side& pages, Login& login, const io::Address& address, bool is_given, bool may_have_token,
        const Timeouts& timeouts);

  // Call it after each turn of the event loop. It moves to the next stage when the current one is complete.
  void advance();
  bool is_over() const { return stage_ == Stage::over; }
  const io::Address& address() const { return address_; }
  // The cluster's members; empty until MemberList has succeeded.
  const std::vector<ListedMember>& members() const { return answer_.members; }
  // Requires: is_over().
  ProbeResult take_answer() { return std::move(answer_); }

 private:
  struct Call final : rpc::ClientCall {
    void on_message(std::string_view response) override { message = response; }
    void on_status(const rpc::Status& how) override { status = how; }
    bool is_answered() const { return status && status->code == rpc::StatusCode::ok; }
    std::string message;
    std::optional<rpc::Status> status;  // unset while the call is pending or not started
  };
  struct LoggedIn final : io::Completion {
    void complete(base::Status how) override { status = std::move(how); }
    std::optional<base::Status> status;
  };

  enum class Stage : std::uint8_t { asking, logging_in, users, work, pages, over };

  void on_connected() override { is_connected_ = true; }
  void on_disconnected(const base::Error& why) override { disconnected_ = why.detail; }
  void request_status_and_members();
  void fetch_pages();
  void take_step();
  void on_status_and_members();
  void take_status();
  void take_members();
  void request_auth_status();
  void take_users();
  void request_crash_list();
  void take_work();
  void take_pages();
  void finish();
  std::string why_not() const;

  BenchWorld& world_;
  io::tls::Side& pages_;
  const io::Address address_;
  const Timeouts timeouts_;
  base::Instant deadline_;
  const bool may_have_token_;
  ProbeResult answer_;
  Login& login_;
  LoggedIn logged_in_;
  LoginCall login_call_{login_};
  bool is_connected_ = false;
  std::optional<std::string> disconnected_;
  Call status_;
  Call members_;
  Call users_;
  Call work_;
  Stage stage_ = Stage::asking;
  bool has_token_ = false;  // the requests carried a token
  bool has_refetched_ = false;
  std::optional<HttpFetch> metrics_;  // always set, like the next two
  std::optional<HttpFetch> variables_;
  std::optional<HttpFetch> profiles_;
  rpc::Channel channel_;  // destroyed first, because it refers to the calls
};

}  // namespace lockstep
