// core/rpc/server.h: a gRPC server on a listener of io::Network, which serves pages of plain HTTP as well (http.h). Knows no service.
//
// Unary calls are plain functions: the handler answers in the call, or keeps the UnaryCall and answers on a
// later turn. Output of a turn leaves in one send per connection when the turn ends.
//
// Everything but Server's own constructor and destructor may be called from within a handler, for this
// call or for any other. What a client does wrong is answered on the wire and never seen by a handler.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/rpc/call_counts.h"
#include "core/rpc/call_observer.h"
#include "core/rpc/send_queue.h"
#include "core/rpc/status.h"
#include "io/memory_ledger.h"
#include "io/world.h"

namespace rpc::inline lockstep_internal {

// What both kinds of call know. A call is owned by the server and gone after its last answer, or after on_cancelled().
class CallContext {
 public:
  // First value of a request header, lower-case name; `-bin` values are decoded. Empty and present differ.
  virtual std::optional<std::string_view> metadata(std::string_view name) const = 0;
  virtual std::optional<base::Instant> deadline() const = 0;
  virtual std::string peer_text() const = 0;
  virtual std::string_view verified_identity() const = 0;
  // On which it came: a number that no other connection of the server has or had. 0: on none.
  virtual std::uint64_t connection() const { return 0; }
  // It is what a client has asked for, and no question that one service asks another on his behalf.
  virtual bool is_of_client() const { return true; }
  // Sets one of the two items of metadata that the response may have, also if it is an error. Call it before the first message. `name` is a
  // literal in lower case, and `value` is printable ASCII.
  virtual void set_response_metadata(std::string_view /*name*/, std::string_view /*value*/) {}

 protected:
  ~CallContext() = default;
};

// The client reset the call, its deadline passed (it has been answered by then), or its connection ended.
class CallCancelled {
 public:
  virtual void on_cancelled() = 0;  // the call is gone when this returns

 protected:
  ~CallCancelled() = default;
};

class UnaryCall : public CallContext {
 public:
  // Exactly one of these, once. The call is gone when it returns. A message above kSendBytesMax fails instead, as too_large_to_send() says.
  virtual void respond(std::string_view message) = 0;
  // The message is the parts one after the other; each is freed once it has been sent.
  virtual void respond(std::vector<std::string> parts) = 0;
  virtual void fail(const Status& status) = 0;
  // Required of a handler that keeps the call: without it the call would vanish unnoticed. The last one counts.
  virtual void on_cancel(CallCancelled& waiting) = 0;
  // Of a handler that keeps the call and builds a large answer over several turns, before each part: it has `bytes` by now, and none before
  // the first. False: there is no memory for more. `builder` hears on_memory() on a later turn, unless the call ends before.
  virtual bool may_build(std::size_t bytes, io::MemoryWaiter& builder) {
    static_cast<void>(bytes);
    static_cast<void>(builder);
    return true;
  }
  // The handler keeps the call, but will not finish the response that it has begun to build.
  virtual void stop_building() {}
  // Where a handler may note what it has done, for who watches calls; null: nobody does.
  virtual CallSteps* steps() { return nullptr; }

 protected:
  ~UnaryCall() = default;
};

enum class Drain : std::uint8_t {
  for_stop,
  // Clients can reconnect at once, so streams such as watches end with UNAVAILABLE. A connection that was just accepted is still served.
  for_restart,
};

class UnaryHandler {
 public:
  // `request` is the message without its frame; it lives until handle() returns.
  virtual void handle(UnaryCall& call, std::string_view request) = 0;

 protected:
  ~UnaryHandler() = default;
};

class StreamCall : public CallContext {
 public:
  // Queues one message: the parts one after the other. Requires: finish() was not called.
  virtual void send(std::initializer_list<std::string_view> parts) = 0;
  void send(std::string_view message) { send({message}); }
  // Likewise; the second part may go to many streams, and is not copied for each.
  virtual void send(std::string_view begin, const SharedBytes& rest) { send({begin, *rest}); }
  // Begins the response without a message, unless it has begun. A proxy takes a stream without headers for a server that hangs.
  virtual void send_headers() {}
  // Bytes queued and not yet taken by HTTP/2 flow control; a sender that finds them too many asks for on_room().
  virtual std::size_t queued_bytes() const = 0;
  // Less than `queued_bytes_max` is queued, or than the server has memory for. Who finds no room asks for on_room().
  virtual bool has_room(std::size_t queued_bytes_max) const { return queued_bytes() < queued_bytes_max; }
  // on_room() follows, once, on a turn after queued_bytes() has fallen to zero, or was, and the server has memory for more. Asking twice
  // before that counts once.
  virtual void want_room() = 0;
  virtual void finish(const Status& status) = 0;  // after everything queued; the call is gone when it returns
  // Back-pressure: while paused the client's window is not opened again, so that at most `stream_window_bytes`
  // more arrive through on_message().
  virtual void pause_receiving(bool paused) = 0;

 protected:
  ~StreamCall() = default;
};

class StreamReceiver : public CallCancelled {
 public:
  virtual void on_message(std::string_view message) = 0;
  virtual void on_half_close() = 0;  // the client sends no more
  virtual void on_room() = 0;        // after want_room()

 protected:
  ~StreamReceiver() = default;
};

class StreamHandler {
 public:
  // The receiver, owned by the service, lives until finish() or on_cancelled(). Null when open() itself
  // has already called finish().
  virtual StreamReceiver* open(StreamCall& call) = 0;
  // Its streams end by themselves, so Drain::for_restart waits for them.
  virtual bool is_finite() const { return false; }

 protected:
  ~StreamHandler() = default;
};

// Of one message; what grpc-go sends at most, and clients can receive.
inline constexpr std::size_t kSendBytesMax = 2147483647;
Status too_large_to_send(std::size_t size);
// What a sender may have under way before the receiver has taken it.
inline constexpr std::size_t kStreamWindowBytes = 1U << 20U;
inline constexpr std::size_t kConnectionWindowBytes = 16U << 20U;

class HttpAccess;

struct HttpHeader {
  std::string name;
  std::string value;
};

// Of a request for a page, and of the patience with who sends it. Of the times, body_timeout alone means something over HTTP/2: the rest of
// such a connection's life is as for gRPC.
struct HttpLimits {
  std::size_t head_bytes_max = 16U << 10U;   // trailers included
  std::size_t header_count_max = 100;
  std::size_t body_bytes_max = 64U << 10U;   // in memory before its handler is asked
  base::Duration head_timeout = std::chrono::seconds(10);   // from its first byte
  base::Duration body_timeout = std::chrono::seconds(30);   // from the end of the head
  base::Duration answer_timeout = std::chrono::seconds(30);  // for the client to take some of it
  base::Duration idle_timeout = std::chrono::minutes(2);    // between two requests
};

struct CompressionLimits {
  // Of the responses that a turn compresses whole. It also compresses as much of large responses, and decompresses twice as much. On a 2 GHz
  // core these take at most 5 ms in total, or 8 ms if calls arrive before the allowance is renewed.
  std::size_t bytes_per_turn = 48U << 10U;
  std::size_t part_bytes = 1U << 20U;  // a large response is stored and sent in parts of about this size
};

struct ServerOptions {
  std::size_t receive_bytes_max = 2097152;         // of one message; beyond: RESOURCE_EXHAUSTED
  std::uint32_t concurrent_streams_max = UINT32_MAX;
  std::size_t output_bytes_max = 64U << 20U;       // unsent per connection; beyond it the connection is not read
  // Held per connection by requests of which only a part has come; beyond: RESOURCE_EXHAUSTED. Two of the largest size always fit.
  std::size_t unfinished_bytes_max = 64U << 20U;
  base::Duration request_timeout = std::chrono::seconds(30);     // for the next part of such a request: DEADLINE_EXCEEDED
  io::MemoryLedger* memory = nullptr;              // where the server counts what it holds for clients; null: in one of its own, without a bound
  // The same for HTTP/1 connections, and for HTTP/2 connections that begin with a page: they cannot use up what gRPC clients may have.
  io::MemoryLedger* http_memory = nullptr;         // null: one of the server's own, with a bound of 16 MiB
  bool marks_errors = false;  // with the trailer kErrorOriginName (status.h)
  std::string no_memory_text = "grpc: the server's memory limit is reached; try again later";  // to whom it refuses for that: RESOURCE_EXHAUSTED
  base::Duration take_timeout = std::chrono::seconds(30);        // for a client to take some of what it is sent, while others wait for the memory
  // A zero means "not set", as it does for grpc-go: five minutes for the first, two hours and 20 s for the two others.
  base::Duration keepalive_min_time = std::chrono::seconds(5);   // faster client pings: GOAWAY too_many_pings
  base::Duration keepalive_interval = std::chrono::hours(2);     // idle this long: we ping
  base::Duration keepalive_timeout = std::chrono::seconds(20);   // nothing read this long after that: we close
  base::Duration handshake_timeout = std::chrono::seconds(10);   // for the client's preface
  bool times_calls = false;                        // CallCounts::times
  HttpLimits http;
  HttpAccess* http_access = nullptr;  // is asked before each page; null: nobody is
  CallObserver* watch = nullptr;         // outlives the server; null: calls are not observed
  std::size_t parked_calls_max = 1000;  // of a connection, that wait for their turn or for room; beyond: REFUSED_STREAM
  std::size_t overdue_per_turn = 500;   // unfinished requests of a connection that one turn ends, and unread outputs that it checks
  std::size_t small_answer_bytes = 64U << 10U;  // a larger response counts as io::MemoryUse::answers
  std::size_t free_calls = 64;                  // each further call of a connection counts against the memory limit
  std::size_t stream_window_bytes = kStreamWindowBytes;
  std::size_t write_bytes = 256U << 10U;  // about the most that one write to a socket has
  CompressionLimits compression;
};

// What a listener is for. Who asks for anything else there is turned away.
enum class Traffic : std::uint8_t {
  all,
  calls,  // of gRPC
  pages,
};

class HttpHandler;

class Server {
 public:
  Server(const io::World& world, ServerOptions options);
  // Drops every connection; every open call is cancelled first, connection by connection, oldest first.
  // Requires: not inside a handler, on_cancelled() or on_room() of this server.
  ~Server();

  // Before listen(). `path` is `/package.Service/Method`, each at most once. Handlers outlive the server.
  void add_unary(std::string_view path, UnaryHandler& handler);
  void add_stream(std::string_view path, StreamHandler& handler);
  // The server keeps the handler: for a service that may go first. Such a handler then turns further calls away.
  void add_stream(std::string_view path, std::shared_ptr<StreamHandler> handler);
  // Who serves that path; null: nobody.
  UnaryHandler* find_unary(std::string_view path) const;
  StreamHandler* find_stream(std::string_view path) const;
  // Likewise, for pages; `path` is any that begins with `/`. One that ends with `/` stands for all below it that have no handler of their own.
  void add_http(std::string_view path, HttpHandler& handler);

  // May be called for several addresses. Returns the address with the port that was chosen.
  base::Result<io::Address> listen(const io::Address& address, Traffic traffic = Traffic::all);

  // Graceful: stops accepting, sends GOAWAY, lets open calls end. `done` is told when the last connection
  // is gone; who cannot wait destroys the server.
  void drain(io::Completion& done, Drain kind = Drain::for_stop);

  std::size_t connection_count() const;
  // What it holds for clients.
  const io::MemoryLedger& memory() const;
  const io::MemoryLedger& http_memory() const;
  const ServerOptions& options() const;
  // Each path with its counts, in order.
  void each_call(const std::function<void(std::string_view path, const CallCounts& counts)>& visit) const;
  // Of one path, for who asks its handler in another way, as long as the server is there; null: nobody serves it.
  CallCounts* counts_of(std::string_view path) const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace rpc
