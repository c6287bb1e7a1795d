// core/service/local/local_call.h: one call within the process. To its handler it is a call of rpc::Server, and to its caller one of a channel.
//
//   queued -> open -> answered      It ends when the caller has the messages and the status, or has cancelled it.
//   queued ---------> answered      The call is refused, its deadline passes, or the port closes.
//
// Invariant: the handler holds the call exactly while it is open. If the call leaves that stage for another reason than the handler's
// response, the handler gets on_cancelled().
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/intrusive_list.h"
#include "core/rpc/call_observer.h"
#include "core/rpc/metadata.h"
#include "core/rpc/open_call.h"
#include "core/rpc/server.h"
#include "core/service/protocol.h"
#include "io/memory_ledger.h"

namespace service::inline lockstep_internal {

class LocalCall final : public base::ListNode<LocalCall>, private rpc::UnaryCall, private rpc::StreamCall, private rpc::CallOwner {
 public:
  struct MemoryWait : base::ListNode<MemoryWait> {
    LocalCall& call;
  };

  class Host {
   public:
    virtual const io::World& world() const = 0;
    virtual rpc::Server* server() const = 0;  // null: the port is closed
    virtual io::MemoryLedger& memory() = 0;
    // The host calls advance() later.
    virtual void schedule(LocalCall& call) = 0;
    // Likewise, but after a pause.
    virtual void postpone(MemoryWait& wait) = 0;

   protected:
    ~Host() = default;
  };
  struct ChannelEntry : base::ListNode<ChannelEntry> {
    explicit ChannelEntry(LocalCall& its_call) : call(its_call) {}
    LocalCall& call;
  };
  enum class Outcome : std::uint8_t { goes_on, ended };

  LocalCall(Host& host, rpc::OpenCall::Kind kind, std::string_view path, std::string_view request, const rpc::CallOptions& options,
            rpc::ClientCall& caller);
  ~LocalCall() { set_queued_bytes(0); }

  // Returns null unless the caller's call is open. Requires: it is one of a local channel.
  static LocalCall* of(const rpc::ClientCall& caller);
  static rpc::Status port_closed();

  // Gives the request to the handler, and what the handler has sent to the caller. After `ended` the host destroys the call.
  Outcome advance();
  // Ends the call for the handler, unless that has responded.
  void abort(const rpc::Status& status);
  // The caller gets no further callback.
  void cancel();
  void pause_delivery(bool is_paused);

  // For the host.
  std::list<LocalCall>::iterator position;
  ChannelEntry channel_entry{*this};

 private:
  enum class Stage : std::uint8_t { queued, open, answered };

  std::optional<std::string_view> metadata(std::string_view name) const override { return metadata_.find(name); }
  std::optional<base::Instant> deadline() const override { return deadline_; }
  std::string peer_text() const override { return "this process"; }
  std::string_view verified_identity() const override { return metadata_.find(kLocalCallerHeader).value_or(""); }
  std::uint64_t connection() const override { return kLocalConnection; }
  void set_response_metadata(std::string_view name, std::string_view value) override { response_metadata_.emplace_back(name, value); }

  void respond(std::string_view message) override { respond_with(std::string(message)); }
  void respond(std::vector<std::string> parts) override;
  void fail(const rpc::Status& status) override { answer(status); }
  void on_cancel(rpc::CallCancelled& waiting) override { handler_ = &waiting; }
  rpc::CallSteps* steps() override { return observed_.steps(); }

  using rpc::StreamCall::send;
  void send(std::initializer_list<std::string_view> parts) override;
  std::size_t queued_bytes() const override { return queued_bytes_; }
  bool has_room(std::size_t queued_bytes_max) const override;
  void want_room() override;
  void finish(const rpc::Status& status) override { answer(status); }
  void pause_receiving(bool /*paused*/) override {}  // the only request has arrived

  void on_deadline(rpc::OpenCall& call) override;
  void drop(rpc::OpenCall& /*call*/) override { cancel(); }

  const rpc::CallContext& context() const { return static_cast<const rpc::UnaryCall&>(*this); }
  std::optional<rpc::Status> refusal() const;
  void begin();
  void respond_with(std::string message);
  void queue(std::string message);
  void answer(const rpc::Status& status);
  void deliver_message();
  void set_queued_bytes(std::size_t bytes);
  bool has_memory() const;
  void offer_room();

  Host& host_;
  rpc::OpenCall caller_;
  Stage stage_ = Stage::queued;

  const std::string path_;
  const std::string request_;
  const std::optional<base::Instant> deadline_;
  rpc::Metadata metadata_;
  bool has_too_much_metadata_ = false;

  // These are set while the call is open.
  rpc::CallCancelled* handler_ = nullptr;
  rpc::StreamReceiver* receiver_ = nullptr;
  rpc::CallCounts* counts_ = nullptr;
  rpc::ObservedCall observed_;
  base::Instant began_at_;

  std::vector<std::pair<std::string_view, std::string>> response_metadata_;  // until the caller has it
  std::list<std::string> messages_;                                          // likewise
  std::size_t queued_bytes_ = 0;
  MemoryWait memory_wait_{{}, *this};
  rpc::Status status_;  // once answered
};

}  // namespace service
