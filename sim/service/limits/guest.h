// sim/service/limits/guest.h: a program in a member's process that makes any number of calls, as an embedded member's does.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/service/local/local_port.h"
#include "io/sim/node.h"
#include "sim/alarms.h"
#include "sim/service/limits/bulk_service.h"

namespace sim::service::inline lockstep_internal {

class Guest : public io::sim::Program, private rpc::ChannelListener {
 public:
  Guest(const io::World& world, ::service::LocalPort& port) : alarms_(world.clock), memory_(port.memory()), channel_(port.connect(*this)) {}

 protected:
  struct Call : rpc::ClientCall {
    Call() = default;
    Call(const Call&) = delete;
    Call& operator=(const Call&) = delete;
    virtual ~Call() = default;

    void on_message(std::string_view /*message*/) override {}
    void on_status(const rpc::Status& end) override { status = end.code; }

    std::optional<rpc::StatusCode> status;
  };

  // The call lives as long as the guest.
  const Call& begin(std::string_view path, const Job& job) {
    Call& call = *calls_.emplace_back(std::make_unique<Call>());
    channel_->unary(path, job.request(), {}, call);
    return call;
  }
  void open_unread_stream(const Job& job) {
    channel_->stream(kBulkStreamPath, job.request(), {}, *calls_.emplace_back(std::make_unique<UnreadStream>(*this)));
  }
  std::size_t unread_bytes() const { return unread_bytes_; }
  void cancel_calls() {
    for (const std::unique_ptr<Call>& call : calls_) channel_->cancel(*call);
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
  // Like the stream of an embedded program, it keeps a message until the program reads that, reports it, and pauses meanwhile.
  class UnreadStream final : public Call {
   public:
    explicit UnreadStream(Guest& guest) : guest_(guest) {}
    ~UnreadStream() override { guest_.memory_.change(io::MemoryUse::streams, reported_bytes_, 0); }

   private:
    void on_message(std::string_view message) override {
      unread_ += message;
      guest_.unread_bytes_ += message.size();
      guest_.memory_.change(io::MemoryUse::streams, reported_bytes_, unread_.size());
      guest_.channel_->pause_receiving(*this, true);
    }

    Guest& guest_;
    std::string unread_;
    std::size_t reported_bytes_ = 0;
  };

  void on_connected() override {}
  void on_disconnected(const base::Error& /*why*/) override {}

  io::MemoryLedger& memory_;
  std::size_t unread_bytes_ = 0;
  std::vector<std::unique_ptr<Call>> calls_;
  const std::unique_ptr<::service::MemberChannel> channel_;  // it cancels the calls first
};

}  // namespace sim::service
