// sim/service/limits/guest.h: a program in a member's process that makes any number of calls, as an embedded member's does.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "core/service/local/local_port.h"
#include "io/sim/node.h"
#include "sim/alarms.h"
#include "sim/service/limits/bulk_service.h"

namespace sim::service::inline lockstep_internal {

class Guest : public io::sim::Program, private rpc::ChannelListener {
 public:
  Guest(const io::World& world, ::service::LocalPort& port) : alarms_(world.clock), channel_(port.connect(*this)) {}

 protected:
  struct Call final : rpc::ClientCall {
    void on_message(std::string_view /*message*/) override {}
    void on_status(const rpc::Status& end) override { status = end.code; }
    std::optional<rpc::StatusCode> status;
  };

  // The call lives as long as the guest.
  const Call& begin(std::string_view path, const Job& job) {
    channel_->unary(path, job.request(), {}, calls_.emplace_back());
    return calls_.back();
  }
  // The guest reads none of the stream's messages.
  void open_unread_stream(const Job& job) {
    channel_->stream(kBulkStreamPath, job.request(), {}, calls_.emplace_back());
    channel_->pause_receiving(calls_.back(), true);
  }
  void cancel_calls() {
    for (Call& call : calls_) channel_->cancel(call);
  }
  // Calls `then` soon after the condition holds.
  void when(std::function<bool()> holds, std::function<void()> then) {
    if (holds()) return then();
    alarms_.after(std::chrono::milliseconds(20), [this, holds = std::move(holds), then = std::move(then)] { when(holds, then); });
  }
  void perform(std::string_view path, const Job& job, std::function<void()> then) {
    when([&call = begin(path, job)] { return call.status == rpc::StatusCode::ok; }, std::move(then));
  }

  Alarms alarms_;

 private:
  void on_connected() override {}
  void on_disconnected(const base::Error& /*why*/) override {}

  std::deque<Call> calls_;
  const std::unique_ptr<::service::MemberChannel> channel_;  // it cancels the calls first
};

}  // namespace sim::service
