// sim/etcd/lease/renewer.h: keeps leases of a client alive, all over one stream.
//
//   no stream -> open (a renewal of each lease at every third of its time) -> broken, or silent -> no stream, to another member …
//
// A client like python-etcd3 opens a stream for the renewals that are due, and closes its half at once. It keeps the connection.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "core/rpc/client.h"
#include "io/world.h"
#include "sim/etcd/lease/lease_oracle.h"
#include "sim/node/client/server_choice.h"
#include "sim/node/client/stock_library.h"
#include "sim/tenant.h"

namespace sim::etcd::inline lockstep_internal {

class RenewerListener {
 public:
  virtual void on_renewed(const OperationName& lease, base::Duration asked) = 0;  // then
  // There is no such lease any more. It is not kept either, when called.
  virtual void on_lost(const OperationName& lease) = 0;

 protected:
  ~RenewerListener() = default;
};

class Renewer final : private rpc::ClientCall {
 public:
  // All references outlive it.
  Renewer(const io::World& world, std::uint32_t client, Library library, ServerChoiceOptions servers, LeaseOracle& oracle,
          RenewerListener& listener, Machines* machines = nullptr);

  struct Habit {
    std::uint32_t line = 0;   // of the client, which says so
    base::Duration every{};   // from one renewal to the next
    base::Duration late{};    // an answer that takes longer is the last one; zero: none is
  };
  void keep(const OperationName& name, const GrantedLease& lease, const Habit& habit);
  void drop(const OperationName& lease) { kept_.erase(lease); }
  // Until when the lease stands for sure, by what this client was told; nothing: it is not kept.
  std::optional<base::Instant> good_until(const OperationName& lease) const;

  void stall(base::Duration time);
  void go_elsewhere();
  // Leaves a member that stays broken.
  void on_calm();

 private:
  struct Kept {
    GrantedLease lease;
    Habit habit;
    base::Instant renew_at;
  };
  struct Sent {
    OperationName lease;
    LeaseQuestion question;
  };

  void on_timer() { go_on(); }
  void on_message(std::string_view message) override;
  void on_status(const rpc::Status& status) override;
  void go_on();
  void report_wait(const Sent& sent);
  void open();
  void close();
  void renew(const OperationName& name, Kept& kept);
  base::Instant silent_until() const;  // on what was asked first

  const io::World& world_;
  const std::uint32_t client_;
  const Library library_;
  ServerChoice server_;
  LeaseOracle& oracle_;
  RenewerListener& listener_;
  Machines* const machines_;  // learns how long renewals take; may be null
  base::Instant answered_at_;
  std::map<OperationName, Kept> kept_;
  std::unique_ptr<rpc::Channel> channel_;
  std::deque<Sent> sent_;  // on the stream, and not answered
  base::Instant opened_at_;
  base::Instant stalls_until_;
  base::Instant open_again_at_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace sim::etcd
