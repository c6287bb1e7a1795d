// sim/etcd/scenario/known_clients.h: the world that a member runs in when the run has users.
//
// It gives clients their certificates, and reports to the auth oracle how far the member has applied the log and when it forgets its
// logins. Client streams are not encrypted. The contents of a certificate come from the plan, as if TLS had verified them.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "io/world.h"
#include "sim/etcd/auth/auth_clients.h"

namespace sim::etcd {

class KnownClients {
 public:
  // All references must outlive this object.
  KnownClients(const io::World& outer, std::uint32_t machine, AuthClients& clients);
  KnownClients(const KnownClients&) = delete;
  KnownClients& operator=(const KnownClients&) = delete;

  const io::World& world() const { return world_; }

 private:
  class Names final : public io::Network {
   public:
    Names(io::Network& network, const AuthClients& clients) : network_(network), clients_(clients) {}
    base::Result<std::unique_ptr<io::Listener>> listen(const io::Address& address, io::ListenHandler& handler) override;
    std::unique_ptr<io::Stream> connect(const io::Address& address, io::StreamHandler& handler) override {
      return network_.connect(address, handler);
    }

   private:
    io::Network& network_;
    const AuthClients& clients_;
  };

  class AppliedObserver final : public io::Observer {
   public:
    AppliedObserver(const io::World& outer, std::uint32_t machine, MemberStates& members)
        : outer_(outer), machine_(machine), members_(members) {}
    void on_event(const io::Event& event) override;
    void reached(base::Mark mark) override { outer_.observer.reached(mark); }
    void log(io::Level level, std::string_view message, std::span<const io::LogField> fields) override {
      outer_.observer.log(level, message, fields);
    }

   private:
    const io::World& outer_;
    const std::uint32_t machine_;
    MemberStates& members_;
  };

  Names names_;
  AppliedObserver observer_;
  const io::World world_;
};

}  // namespace sim::etcd
