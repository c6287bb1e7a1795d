// core/rpc/http1_session.h: what a connection says once its first bytes were HTTP/1.
//
//   idle -> head -> body -> serving -> idle …        over: after the last answer the connection closes
//                                \-> in parts -> idle
//                                \-> tunnel: the protocol is another one, until the connection ends
//
// One request is served at a time. What a client sends meanwhile waits: here, up to one read of it, then in its own socket. So do further
// requests while it does not take its answers. A request that breaks the rules is answered with what is wrong, and is the last.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/rpc/http1_answer.h"
#include "core/rpc/http1_parser.h"
#include "core/rpc/unfinished.h"
#include "io/network.h"

namespace rpc::inline lockstep_internal {

class Connection;
struct ServerCore;

class Http1Session final : private HttpCall, private UnfinishedRequest {
 public:
  Http1Session(ServerCore& core, Connection& connection, io::Stream& stream);
  Http1Session(const Http1Session&) = delete;
  Http1Session& operator=(const Http1Session&) = delete;
  ~Http1Session();  // requires: on_gone() was called, or it is over

  void receive(std::string_view bytes);
  void on_end();  // the client says nothing more, and may still listen
  void on_next_turn();
  void on_gone();  // nobody listens
  // No further requests; the one that is served may end.
  void drain(bool awaits_request);
  bool has_partial_request() const { return !parser_.is_idle(); }
  bool is_streaming() const { return tunnel_ != nullptr || (in_parts_ && does_end_with_client_); }

  // Writes what there is to say. `more`: wants on_next_turn(). `over`: all has been said.
  enum class Flushed : std::uint8_t { waiting, more, over };
  Flushed flush();
  std::size_t unsent_bytes() const { return output_.size(); }
  std::uint64_t written_bytes() const { return written_bytes_; }
  // What the next read should take at most: little more than the current request needs.
  std::size_t read_bytes_max() const;
  // When on_deadline() is to be called, unless something happens first.
  std::optional<base::Instant> deadline() const;
  // False: there is nothing to say, and the connection may as well be gone.
  bool on_deadline();

 private:
  enum class Phase : std::uint8_t { idle, head, body, serving, answering };

  const HttpRequest& request() const override { return parser_.request(); }
  std::string take_body() override;
  void respond(HttpResponse response) override;
  void begin(HttpResponse head) override;
  void send(std::string_view part) override;
  void end() override;
  void begin_part(std::size_t size) override;
  io::MemoryLedger& memory() override;
  void set_backlog(HttpBacklog backlog) override;
  std::size_t queued_bytes() const override { return output_.size(); }
  void want_room(HttpRoom& waiting) override;
  bool upgrade(const std::vector<HttpHeader>& headers, HttpTunnel& tunnel) override;
  void on_cancel(CallCancelled& waiting) override { waiting_ = &waiting; }
  void ends_with_client() override { does_end_with_client_ = true; }
  std::uint64_t connection() const override;
  std::string peer_text() const override { return stream_.peer_text(); }
  std::string_view verified_identity() const override { return stream_.verified_identity(); }
  bool is_secure() const override { return stream_.is_secure(); }

  void serve();
  void pass_on();
  bool may_serve() const;
  void dispatch();
  void answer(const HttpResponse& response, bool stays_open);
  void end_request();
  void refuse(HttpResponse why);
  void count_request(bool has_progressed);
  bool is_receiving() const;
  bool is_held_back() const override { return !is_receiving() || !output_.empty(); }
  void on_overdue(base::Duration timeout) override;
  void note_phase();
  Phase phase() const;

  ServerCore& core_;
  Connection& connection_;
  io::Stream& stream_;
  Http1Parser parser_;
  std::string input_;   // not parsed yet
  std::string output_;  // not written yet
  std::uint64_t written_bytes_ = 0;
  std::size_t part_bytes_left_ = 0;  // after begin_part()
  HttpBacklog backlog_;
  bool is_serving_ = false;
  std::vector<HttpHeader> common_headers_;  // of the answer, whoever gives it
  CallCancelled* waiting_ = nullptr;  // the handler that keeps the call
  bool does_end_with_client_ = false;  // that call
  std::optional<Http1Form> in_parts_;  // how the answer goes out that has begun
  HttpTunnel* tunnel_ = nullptr;       // who has taken the connection over
  bool is_end_told_ = false;           // to him
  HttpRoom* room_ = nullptr;           // who waits for the client to take what there is of it
  bool is_ended_ = false;     // by the client
  bool is_draining_ = false;
  bool is_over_ = false;      // no request is read any more
  Phase phase_ = Phase::idle;
  std::uint64_t request_number_ = 0;
  std::uint64_t phase_request_ = 0;  // the one in phase_
  base::Instant since_;  // of phase_, or of the last bytes that the client took of an answer
};

}  // namespace rpc
