// sim/etcd/kv/kv_clients.h: the clients of a run that ask for keys and values (operation.h), and what they have not been answered.
#pragma once

#include "sim/etcd/client/client_kind.h"
#include "sim/etcd/kv/client.h"
#include "sim/etcd/kv/kv_oracle.h"

namespace sim::etcd {

// "client N still waits …", with the newest request of that client.
Tenant::Waiting waiting_for_answers(const KvOracle& oracle, std::uint32_t client);

class KvClients final : public ClientKind {
 public:
  // `roams`: clients go to any member, and ask in the calm until they are answered. All references outlive it.
  KvClients(const Plan& plan, bool roams, const Removals& removals, KvOracle& oracle)
      : plan_(plan), roams_(roams), removals_(removals), oracle_(oracle), lines_(plan.clients) {}

  // Every line that no other kind has taken is one of these.
  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return lines_.has(client); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  std::optional<Tenant::Waiting> unanswered() const override;

 private:
  const Plan& plan_;
  const bool roams_;
  const Removals& removals_;
  KvOracle& oracle_;
  ClientLines<ClientOperation> lines_;
};

}  // namespace sim::etcd
