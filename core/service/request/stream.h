// core/service/request/stream.h: what the two kinds of server stream share (cursor_stream.h, live_query.h).
//
//   idle -> waiting for its request -> waiting for a read index -> running -> idle
//
// The read index makes the first message linearizable. The later ones come from this member's state, which only becomes newer. A stream
// gets a message only while its client has read nearly all earlier ones, so a slow client holds little memory and delays no one.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "core/node/request/linearizable_read.h"
#include "core/service/request/call_context.h"

namespace service::inline lockstep_internal {

class Stream : public rpc::StreamReceiver, private node::ReadIndexWait, private HeldCall {
 public:
  // Returns null if the stream has ended already.
  rpc::StreamReceiver* open(rpc::StreamCall& call, std::string caller, std::size_t method);
  // Sends the headers of a running stream that has no message yet.
  void send_headers() { call_->send_headers(); }
  // The stream is idle afterwards.
  void end(const rpc::Status& status) { release().finish(status); }

 protected:
  explicit Stream(CallContext& context) : ReadIndexWait(context), context_(context) {}
  ~Stream() override = default;

  virtual void on_running() = 0;
  // The stream has ended in any stage, and must return to its pool.
  virtual void on_ended() = 0;
  // If this returns false, on_room() follows.
  bool has_room();

  CallContext& context_;
  rpc::StreamCall* call_ = nullptr;  // null: idle
  std::string caller_;
  std::size_t method_ = 0;
  std::string request_;

 private:
  void on_message(std::string_view request) final;
  void on_half_close() final;
  void on_cancelled() final { release(); }
  void on_cut_off(const rpc::Status& status) final { end(status); }
  void on_read_allowed() final;
  void on_read_refused(node::ErrorId why) final { end(status_of(why)); }
  rpc::StreamCall& release();

  bool has_request_ = false;
};

}  // namespace service
