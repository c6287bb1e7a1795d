// sim/etcd/watch/side_read.h: a Range on the connection that carries a client's watch stream, as stock clients share one for both.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/rpc/client.h"
#include "sim/etcd/kv/kv_oracle.h"

namespace sim::etcd {

class SideRead final : private rpc::ClientCall {
 public:
  // `oracle` judges the answers, and outlives this.
  SideRead(std::uint32_t client, KvOracle& oracle) : client_(client), oracle_(oracle) {}

  // Does nothing while the last one is open.
  void ask(rpc::Channel& channel);
  // Before the channel is destroyed.
  void give_up(rpc::Channel& channel);

 private:
  void on_message(std::string_view message) override;
  void on_status(const rpc::Status& status) override;

  const std::uint32_t client_;
  KvOracle& oracle_;
  std::uint32_t number_ = 1'000'000;  // above those of the plan's lines
  Request request_;
  bool has_answer_ = false;
};

}  // namespace sim::etcd
