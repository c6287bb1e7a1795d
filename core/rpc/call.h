// core/rpc/call.h: one call on the server, from its first header to the end of its HTTP/2 stream.
//
//   headers -> open -> answered             the usual way; `answered` until the answer has left
//              open -> parked -> open       a request waits while its connection has too much output already
//              open -> packing -> answered  an answer takes several turns to compress; for its handler the call is gone
//   any     -> gone                         the stream or the connection ended
//
// A call stays open while a compressed message of its is unpacked: a stream goes on sending meanwhile, but reads nothing.
//
// Calls are used again: their buffers are most of what a request would otherwise allocate.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/rpc/call_observer.h"
#include "core/rpc/compression.h"
#include "core/rpc/exchange.h"
#include "core/rpc/message_reader.h"
#include "core/rpc/metadata.h"
#include "core/rpc/routes.h"
#include "core/rpc/send_queue.h"
#include "core/rpc/server.h"
#include "core/rpc/unfinished.h"
#include "io/clock.h"

namespace rpc::inline lockstep_internal {

class Connection;

class Call final : public Exchange,
                   public UnaryCall,
                   public StreamCall,
                   public UnfinishedRequest,
                   private io::MemoryWaiter,
                   private CompressionListener {
 public:
  Call();

  // From idle to `headers`.
  void begin(Connection& connection, std::int32_t stream_id);
  // Back to idle. Requires: the stream is closed.
  void end();

  // Exchange
  void on_header(std::string_view name, std::string_view value) override;
  void on_headers_end() override;
  void on_data(std::string_view bytes) override;
  void on_half_close() override;
  void on_gone() override;
  void retire() override;
  bool is_half_closed() const override { return half_closed_; }
  void arm_deadline() override;
  void mind_request() override;
  void unpark() override;
  void give_room() override;
  void end_if_endless() override;
  ssize_t read_data(std::size_t length, std::uint32_t& flags) override;
  std::string_view front(std::size_t length) const override { return queue_.front().substr(0, length); }
  void pop(std::size_t length) override;

  // UnaryCall and StreamCall.
  std::optional<std::string_view> metadata(std::string_view name) const override { return metadata_.find(name); }
  std::optional<base::Instant> deadline() const override { return deadline_; }
  std::string peer_text() const override;
  std::string_view verified_identity() const override;
  std::uint64_t connection() const override;
  void set_response_metadata(std::string_view name, std::string_view value) override;
  void respond(std::string_view message) override;
  void respond(std::vector<std::string> parts) override;
  void fail(const Status& status) override;
  void on_cancel(CallCancelled& waiting) override;
  bool may_build(std::size_t bytes, io::MemoryWaiter& builder) override;
  CallSteps* steps() override { return watched_.steps(); }
  using StreamCall::send;
  void send(std::initializer_list<std::string_view> parts) override;
  void send(std::string_view begin, const SharedBytes& rest) override;
  void send_headers() override;
  std::size_t queued_bytes() const override { return queue_.size(); }
  bool has_room(std::size_t queued_bytes_max) const override;
  void want_room() override;
  void finish(const Status& status) override;
  void pause_receiving(bool paused) override;

 private:
  const UnaryCall& as_unary() const { return *this; }
  enum class Stage : std::uint8_t { idle, headers, open, parked, compression, answered, gone };

  // What is wrong with the request as its headers have it; nothing when it can be served.
  std::optional<Status> refusal(std::string_view& http_status) const;
  bool is_encoding_known() const;
  bool answers_in_gzip() const;
  void read(std::string_view bytes);    // requires: open
  void go_on();                         // with what has waited
  void note_unfinished();
  bool keep_unfinished(std::size_t bytes);  // false: that would be too much, and the call has been refused
  bool unpack(std::string_view packed);  // false: that goes on, and the rest of the input waits
  bool is_decompressing() const { return stage_ == Stage::open && compression_job_ != nullptr; }
  void take_unpacked(Gunzip::Outcome outcome, std::string_view message);
  void on_message(std::string_view message);
  // Ends the call for a reason of ours: the client gets `status`, and whoever keeps the call is told.
  void abort(const Status& status);
  void answer(const Status& status);
  void submit_headers();
  bool marks_error() const;
  void send_queued();  // of a stream
  void submit_trailers();
  void submit_only_trailers(std::string_view http_status);
  void count_end(StatusCode code);
  void push(std::initializer_list<std::string_view> parts);
  void pack_answer(std::vector<std::string> parts);
  void consume(std::size_t size);
  void release_window();
  void on_timer();  // the deadline
  void on_overdue(base::Duration patience) override;
  void on_memory() override;  // for a stream that wants room
  void stop_building() override;
  bool is_awaited() const;    // its request is, and nothing waits yet
  void refuse_for_memory();
  void count_parked(std::size_t bytes);
  bool is_held_back() const override;
  void on_unpacked(Gunzip::Outcome outcome, std::string_view message) override;
  void on_packed(std::vector<std::string> parts) override;
  void cancel_compression();

  Connection* connection_ = nullptr;
  Stage stage_ = Stage::idle;

  // The request.
  const Route* route_ = nullptr;
  std::string path_;
  std::string method_;
  std::string content_type_;
  std::string encoding_;
  std::string timeout_;
  bool refuses_gzip_ = false;  // `grpc-accept-encoding` is there and does not name it
  Metadata metadata_;
  bool metadata_too_large_ = false;
  std::optional<base::Instant> deadline_;
  base::Instant began_at_;
  MessageReader reader_;
  bool has_request_ = false;   // unary: the message has been handed to the handler
  bool half_closed_ = false;
  bool paused_ = false;
  std::size_t unconsumed_ = 0;  // received bytes for which the stream's window was not opened again
  std::string parked_input_;   // while the call is parked, or unpacks what came before
  std::size_t parked_unconsumed_ = 0;  // of these bytes, those for which no window was opened again
  std::size_t parked_counted_ = 0;     // likewise, those that the ledger knows from here

  std::unique_ptr<CompressionJob> compression_job_;  // of a request while open, of an answer while packing

  // The answer.
  CallCancelled* waiting_ = nullptr;    // unary: who is told; streams: the receiver
  StreamReceiver* receiver_ = nullptr;
  io::MemoryWaiter* builder_ = nullptr;  // of a large answer
  SendQueue queue_;
  io::MemoryUse use_ = io::MemoryUse::output;  // of what is in the queue
  bool wants_room_ = false;  // the receiver waits for on_room()
  bool headers_sent_ = false;
  std::vector<std::pair<std::string_view, std::string>> response_metadata_;
  Status status_;  // once answered
  ObservedCall watched_;
  io::Timer timer_{[this] { on_timer(); }};
};

// Idle calls, used again.
class CallPool {
 public:
  std::unique_ptr<Call> take();
  void give_back(std::unique_ptr<Call> call);

 private:
  std::vector<std::unique_ptr<Call>> idle_;
};

}  // namespace rpc
