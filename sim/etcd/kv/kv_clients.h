// sim/etcd/kv/kv_clients.h: a run's clients that send KV requests (operation.h), and their pending requests.
#pragma once

#include "sim/etcd/kv/client.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/node/client/client_kind.h"

namespace sim::etcd::inline lockstep_internal {

// "client N still waits …", with the newest request of that client.
SystemUnderTest::Waiting waiting_for_answers(const KvOracle& oracle, std::uint32_t client);

class KvClients final : public ClientKind {
 public:
  // `roams`: clients use any member, and retry in the recovery phase until they get a response. All references must outlive this object.
  KvClients(const Plan& plan, bool roams, const Removals& removals, KvOracle& oracle)
      : plan_(plan), roams_(roams), removals_(removals), oracle_(oracle), lines_(plan.clients) {}

  // Receives every line that no other kind accepted.
  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return lines_.has(client); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  std::optional<SystemUnderTest::Waiting> unanswered() const override;

 private:
  const Plan& plan_;
  const bool roams_;
  const Removals& removals_;
  KvOracle& oracle_;
  ClientLines<ClientOperation> lines_;
};

}  // namespace sim::etcd
