// sim/etcd/watch/side_read.h: a Range on the connection of a client's watch stream, because standard clients use one connection for both.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/rpc/client.h"
#include "sim/etcd/kv/kv_oracle.h"

namespace sim::etcd::inline lockstep_internal {

class SideRead final : private rpc::ClientCall {
 public:
  // `oracle` checks the responses, and must outlive this object.
  SideRead(std::uint32_t client, KvOracle& oracle) : client_(client), oracle_(oracle) {}

  // Does nothing while the previous Range is in flight.
  void ask(rpc::Channel& channel);
  // Call before destroying the channel.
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
