// core/etcd/lock/observe_operation.h: one Election/Observe: who leads, what he proclaims, and who comes next, for as long as the caller listens.
//
//   waiting for the request -> looking -> [ waiting for anybody -> ] following -> looking …
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/election.pb.h"
#include "core/api/header.pb.h"
#include "core/etcd/limits.h"
#include "core/node/pool.h"
#include "core/etcd/request/local_call.h"
#include "io/world.h"

namespace etcd::inline lockstep_internal {

class ObserveOperation final : public rpc::StreamReceiver, private LocalCallListener, private LocalStreamListener {
 public:
  ObserveOperation(const io::World& world, const LocalServices& services, node::Pool<ObserveOperation>& pool, const Limits& limits = {})
      : observer_(world.observer), untaken_bytes_max_(limits.observer_untaken_bytes),
        services_(services), pool_(pool), call_(world, *this), stream_(world, *this) {}
  void start(rpc::StreamCall& call);

 private:
  enum class Stage : std::uint8_t { idle, waiting, looking, waiting_for_anybody, following };

  // rpc::StreamReceiver
  void on_message(std::string_view message) override;
  void on_half_close() override;
  void on_room() override { stream_.release(); }
  void on_cancelled() override { reset(); }

  void on_local_answer(const rpc::Status& status, std::string_view message) override;
  void on_local_messages(std::vector<std::string> messages) override;
  void on_local_end(const rpc::Status& status) override;

  void look();
  void watch(Stage stage, const std::string& key, const std::string& end, std::int64_t from);
  void tell(const etcdserverpb::ResponseHeader& header, const mvccpb::KeyValue& leader);
  void mind_room();
  void follow(const etcdserverpb::ResponseHeader& header, const mvccpb::KeyValue& leader);
  void finish(const rpc::Status& status);
  void reset();

  io::Observer& observer_;
  const std::uint64_t untaken_bytes_max_;
  const LocalServices& services_;
  node::Pool<ObserveOperation>& pool_;
  rpc::StreamCall* client_ = nullptr;  // null: idle
  Stage stage_ = Stage::idle;
  std::string prefix_;
  LocalCall call_;
  LocalStream stream_;
};

}  // namespace etcd
