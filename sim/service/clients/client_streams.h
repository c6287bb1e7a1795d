// sim/service/clients/client_streams.h: the open streams of one simulated client.
//
// An action reads only a few messages, so its streams would meet few faults. The client therefore keeps reading some of them after their
// action has ended: for each method the first one, and the newest. While the faults last, it sometimes reads them slowly.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <vector>

#include "io/sim/node.h"
#include "sim/plan/plan.h"
#include "sim/service/model/stream_reader.h"
#include "sim/service/oracles/oracle.h"

namespace sim::service::inline lockstep_internal {

class ClientStreams {
 public:
  // `is_known`: the event is the handler's.
  using Callback = std::function<void(const StreamReader::Event& event, bool is_known)>;

  // All references outlive it. `world` is that of the node's client library.
  ClientStreams(io::sim::Node& node, const io::World& world, std::vector<io::Address> members, const Plan& plan, ServiceOracle& oracle)
      : node_(node), world_(world), members_(std::move(members)), plan_(plan), oracle_(oracle) {}
  ClientStreams(const ClientStreams&) = delete;
  ClientStreams& operator=(const ClientStreams&) = delete;
  ~ClientStreams();

  // Reads the next message of the running action's stream, and opens that first if it is new.
  void read(OperationName name, const Call& call, Callback done);
  void on_action_end();

 private:
  struct Stream {
    Call call;
    StreamOracle::Id id = 0;
    std::optional<StreamReader> reader = {};
    bool is_of_action = true;
    std::uint64_t read_count = 0;
  };

  Stream& open(OperationName name, const Call& call);
  // Returns whether the event is the handler's. A stream that has ended is gone afterwards.
  bool on_event(Stream& stream, const StreamReader::Event& event);
  void keep_reading(Stream& stream);
  void close(const Stream& stream);
  base::Duration now() const { return node_.host().now().since_start(); }

  io::sim::Node& node_;
  const io::World& world_;
  const std::vector<io::Address> members_;
  const Plan& plan_;
  ServiceOracle& oracle_;
  std::list<Stream> streams_;  // in the order of opening
};

}  // namespace sim::service
