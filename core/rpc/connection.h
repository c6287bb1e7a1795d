// core/rpc/connection.h: one accepted connection, from its first bytes until it is taken apart.
//
//   opening -> http2 -> closing -> lingering -> dead
//   opening -> http1 ------------> lingering            one request after the other (http1_session.h)
//
// `closing` has something left to write. `lingering` has written everything, the end of stream included, and
// reads on for a moment: closing over unread bytes would take the last words from the client again.
// A dead connection has told all its calls; the server destroys it when the turn ends.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/rpc/exchange.h"
#include "core/rpc/h2.h"
#include "core/rpc/http1_session.h"
#include "core/rpc/http2_request.h"
#include "core/rpc/ping_policy.h"
#include "core/rpc/reset_limiter.h"
#include "core/rpc/server.h"
#include "core/rpc/unfinished.h"
#include "core/rpc/unread.h"
#include "io/network.h"
#include "io/slice.h"

namespace rpc::inline lockstep_internal {

struct ServerCore;

// The server's callbacks, for every session of it.
CallbacksPtr make_server_callbacks();

class Connection final : public io::StreamHandler, private UnreadOutput {
 public:
  Connection(ServerCore& core, std::uint64_t number, std::unique_ptr<io::Stream> stream, Traffic traffic);
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;
  ~Connection();  // requires: dead

  // Ends it at once; every open call is told.
  void die();
  bool is_dead() const { return stage_ == Stage::dead; }
  // Graceful: new calls are turned away, open ones may end.
  void drain(Drain kind);

  // By the server, once for each wake() and ask_next_turn().
  void flush();
  void on_next_turn();

  // io::StreamHandler
  void on_readable() override;
  void on_writable() override;
  void on_closed(const base::Error& why) override;

  // For the calls of this connection.
  ServerCore& core() { return core_; }
  nghttp2_session& session() { return *session_; }
  io::Stream& stream() { return *stream_; }
  // The server's ledger for gRPC or the one for HTTP; the first request decides.
  io::MemoryLedger& memory() const { return *memory_; }
  void wake();  // something is to be sent
  void note_refused_for_memory();
  HttpResponse refuse_page_for_memory();  // notes it, and returns the response
  // Replaces a large response to a GET with status 429 while the ledger is full: unlike a Range, a page cannot wait for memory.
  void limit_page(const HttpRequest& request, HttpResponse& response);
  void change_backlog(HttpBacklog& counted, HttpBacklog backlog);
  void note_queued(io::MemoryUse use, std::size_t size);
  void note_dequeued(io::MemoryUse use, std::size_t size);
  void note_compression(std::size_t size) { compression_bytes_ += size; }  // of what is queued
  void note_packed(std::size_t size) { compression_bytes_ -= size; }
  void note_deadline(Exchange& call) { new_deadlines_.push_back(call.stream_id()); }
  void ask_room(Exchange& call);  // give_room() on a later turn
  bool has_too_much_output() const;
  // Each stream that has nothing unread gets one more message. So near the memory limit, a client with thousands of streams could take all
  // that is left. Its streams therefore get no more together than a few dozen would.
  bool exceeds_stream_share() const;
  void wait_for_stream_share(Exchange& call) { wanting_share_.push_back(call.stream_id()); }  // ask_room() follows when the client reads
  // A request that comes now is served later: there is no room for its answer, or no time in this turn.
  bool makes_requests_wait() const;
  // Clients cannot send, or not all that they would like to, until they have taken what waits for them.
  bool is_holding_back() const { return is_reading_paused_ || has_too_much_output(); }
  UnfinishedRequests& unfinished() { return unfinished_; }
  // The call waits until that has changed. False: too many do already, and it has been refused.
  bool park(Exchange& call);

  // For the session's callbacks.
  void on_call_begin(std::int32_t stream_id);
  void on_call_header(Exchange& call, std::string_view name, std::string_view value);
  void on_call_headers_end(std::int32_t stream_id);
  void on_call_end(Exchange& call);
  void on_ping(const nghttp2_ping& ping);
  void on_reset();
  void on_odd_goaway();  // its last stream is none that the server could have opened
  void on_settings() { has_settings_ = true; }
  void on_frame_sent(const nghttp2_frame& frame);
  int append_data(const std::uint8_t* frame_header, Exchange& call, std::size_t length);

  // The server's bookkeeping.
  const std::uint64_t number;  // of accepting
  bool is_dirty = false;
  bool is_due_next_turn = false;

  // Null for a stream that never became a call, or no longer is one.
  Exchange* find(std::int32_t stream_id);

 private:
  enum class Stage : std::uint8_t { opening, http2, http1, closing, lingering, dead };

  void receive(std::string_view bytes);
  void start_http2();
  void feed(std::string_view bytes);
  void keep_unfed(std::string_view bytes);
  void flush_http2();
  void start_http1();
  void flush_http1();
  void send_away(std::string_view reason);  // GOAWAY ENHANCE_YOUR_CALM
  void note_blamed(std::string_view why);   // the caller was told that he breaks the rules
  bool is_session_over() const;
  void begin_closing();
  void close_gently();
  void unpark_calls();
  void end_endless_streams();
  void add(Exchange& call);
  void on_timer();
  void note_alive();
  void check_keepalive();
  std::size_t queued_for(io::MemoryUse use) const { return queued_for_[static_cast<std::size_t>(use)]; }
  void count_kept(std::size_t unsent_bytes, std::uint64_t written_bytes);
  void count_as_http();
  void count_exchange(Exchange& call);
  bool has_too_many_frames() const;
  std::size_t read_bytes_max() const;
  bool is_in_the_way() const override;
  void on_unread() override;

  ServerCore& core_;
  io::MemoryLedger* memory_;
  const Traffic traffic_;
  std::unique_ptr<io::Stream> stream_;
  Stage stage_ = Stage::opening;
  std::string opening_;  // what was read before the protocol was known
  bool in_session_ = false;  // inside nghttp2: it must not be destroyed or entered again
  std::string unfed_;        // HTTP/2: what was read, and waits for the next turn
  std::size_t unfed_counted_ = 0;  // of it, what the ledger knows
  bool waits_to_feed_ = false;     // until the client has read the frames that wait for it
  const io::Slice* feeding_ = nullptr;  // while something is fed

  std::unique_ptr<Http1Session> http1_;

  SessionPtr session_;
  SessionOutput output_;
  bool goes_on_writing_ = false;  // on the next turn
  Exchange* first_call_ = nullptr;  // ordered by stream id, which is the order of opening
  Exchange* last_call_ = nullptr;
  std::size_t call_count_ = 0;
  bool has_had_request_ = false;
  std::optional<std::size_t> header_bytes_;  // of the request whose headers are being read
  std::unique_ptr<Http2Request> page_request_;  // what the headers that are being read ask for, unless they are those of a call
  std::size_t queued_bytes_ = 0;  // in the queues of all calls
  std::array<std::size_t, io::kMemoryUseCount> queued_for_{};  // of them, by use
  std::size_t compression_bytes_ = 0;  // likewise, of answers that are being compressed
  std::size_t kept_bytes_ = 0;     // as the ledger has it: what the stream did not take
  std::vector<std::int32_t> new_deadlines_;
  std::vector<std::int32_t> wanting_room_;
  std::vector<std::int32_t> wanting_share_;
  std::vector<std::int32_t> parked_;
  UnfinishedRequests unfinished_;
  std::int32_t newest_stream_id_ = 0;  // of the calls that earlier reads have opened
  bool is_reading_paused_ = false;

  bool has_settings_ = false;  // the client's first SETTINGS: its preface is complete
  std::optional<Drain> drain_;
  std::vector<std::int32_t> streams_to_end_;  // for Drain::for_restart, in slices
  bool is_blamed_ = false;  // for breaking the rules of HTTP/2
  bool has_pinged_ = false;  // our keepalive ping is on its way, and nothing has come since
  base::Instant last_read_;
  PingPolicy ping_policy_;
  ResetLimiter reset_limiter_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace rpc
