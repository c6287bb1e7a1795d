// apps/lockstep/doctor/probe.h: everything that is asked at one address.
//
//   asking (-> logging in -> asking) -> users -> pages -> over
//
// Status and MemberList come first, and beside them three pages. Nothing of it needs a majority but to log in and to ask whether one has to.
// Nothing changes the cluster.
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
  base::Duration dial = std::chrono::seconds(2);     // until the other side has said its first word
  base::Duration command = std::chrono::seconds(5);  // until it has answered
};

class Probe final : private rpc::ChannelListener {
 public:
  // `world`, `pages` and `login` outlive it. `is_given`: the operator has named the address, so it may see the password. Others get the token that
  // `login` has, where they `may_have_token`.
  Probe(BenchWorld& world, io::tls::Side& pages, Login& login, const io::Address& address, bool is_given, bool may_have_token,
        const Timeouts& patience);

  // After each turn of the loop: takes the next step, where one is due.
  void advance();
  bool is_over() const { return stage_ == Stage::over; }
  const io::Address& address() const { return address_; }
  // Who belongs to the cluster; empty: nobody has said it yet.
  const std::vector<ListedMember>& members() const { return answer_.members; }
  // Requires: is_over().
  ProbeResult take_answer() { return std::move(answer_); }

 private:
  struct Call final : rpc::ClientCall {
    void on_message(std::string_view said) override { message = said; }
    void on_status(const rpc::Status& how) override { status = how; }
    bool is_answered() const { return status && status->code == rpc::StatusCode::ok; }
    std::string message;
    std::optional<rpc::Status> status;  // nothing: it is under way, or was not made
  };
  struct LoggedIn final : io::Completion {
    void complete(base::Status how) override { status = std::move(how); }
    std::optional<base::Status> status;
  };

  enum class Stage : std::uint8_t { asking, logging_in, users, pages, over };

  void on_connected() override { is_connected_ = true; }
  void on_disconnected(const base::Error& why) override { disconnected_ = why.detail; }
  void ask();
  void take_step();
  void on_asked();
  void take_status();
  void take_members();
  void ask_for_users();
  void take_users();
  void take_pages();
  void finish();
  std::string why_not() const;

  BenchWorld& world_;
  const io::Address address_;
  const Timeouts patience_;
  const base::Instant deadline_;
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
  Stage stage_ = Stage::asking;
  bool has_token_ = false;  // was sent with the questions
  HttpFetch metrics_;
  HttpFetch variables_;
  HttpFetch profiles_;
  rpc::Channel channel_;  // goes first: it has the calls
};

}  // namespace lockstep
