// core/rpc/http.h: what is served by plain HTTP beside gRPC, on the same listeners (RFC 9110). Knows no page.
//
// Handlers are found by path alone; which methods a page takes is its own matter. A handler answers in the call, or keeps the HttpCall
// and answers on a later turn. It does not learn which version of HTTP its client speaks:
//
//   HTTP/1 (RFC 9112)  The requests of one connection are served in their order, one at a time. A client that has finished writing still gets
//                      its answers, but for those that may take for ever; only one whose connection has failed cancels all of them.
//   HTTP/2 (RFC 9113)  Where TLS secures the connection. Requests are served as they come, beside calls, and a client may cancel each of them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/rpc/server.h"

namespace rpc::inline lockstep_internal {

struct HttpRequest {
  std::string method;  // as it came: methods are case-sensitive
  std::string path;    // without its escapes; begins with `/`, or is `*`
  std::string query;   // with its escapes, and without the `?`
  bool is_1_1 = true;  // or later; else HTTP/1.0
  std::vector<HttpHeader> headers;  // names in lower case
  std::string body;

  // The first value of that name, which is in lower case.
  std::optional<std::string_view> header(std::string_view name) const;
  // The first value of that name in the query, without escapes.
  // A flight recording keeps only the parameters that core/node/redaction/query.cc lists.
  std::optional<std::string> parameter(std::string_view name) const;
  // Whether one of the values of that name is this.
  bool has_parameter(std::string_view name, std::string_view value) const;
};

struct HttpResponse {
  int status = 200;  // final: 200 or above
  std::string content_type = "text/plain; charset=utf-8";
  std::vector<HttpHeader> headers;  // besides Content-Type, Content-Length, Date and Connection; no line ends in them
  std::string body;                 // not sent to who asked with HEAD
};

// A text that says what is wrong, in the form of Go's http.Error.
HttpResponse http_error(int status, std::string_view text);
HttpResponse http_not_found();
HttpResponse http_method_not_allowed(std::string_view allowed);

// Who sends an answer in parts, and waits for its client to take them.
class HttpRoom {
 public:
  virtual void on_room() = 0;

 protected:
  ~HttpRoom() = default;
};

// Who takes a connection over that speaks HTTP no more (RFC 9110 §7.8).
class HttpTunnel {
 public:
  virtual void on_bytes(std::string_view bytes) = 0;
  virtual void on_end() = 0;  // the client says nothing more, and may still listen
  // What it keeps of a message that is not complete. The server counts this as an unfinished request.
  virtual std::size_t unfinished_bytes() const = 0;
  // There is no memory for that message, or the client has stalled in it. The tunnel must end the call.
  virtual void on_message_refused() = 0;

 protected:
  ~HttpTunnel() = default;
};

struct HttpBacklog {
  io::MemoryUse use = io::MemoryUse::output;
  std::size_t bytes = 0;
};

// A request of up to this size is part of what any connection costs. No transport refuses it for memory, so health checks keep working.
inline constexpr std::size_t kFreeHttpBytes = 4U << 10U;

// Owned by the server and gone, with its request, after the answer or after on_cancelled().
class HttpCall {
 public:
  virtual const HttpRequest& request() const = 0;
  // Moves the body out of request(). From then on the handler counts it in memory().
  virtual std::string take_body() = 0;
  virtual void respond(HttpResponse response) = 0;  // once

  // Instead of respond(), for an answer whose length nobody knows yet: its head, whose body is empty, then parts, and the end. Requires: not HEAD.
  virtual void begin(HttpResponse head) = 0;
  virtual void send(std::string_view part) = 0;
  virtual void end() = 0;
  // The next `size` bytes are one part for the client, in however many calls of send() they come. Requires: `size` is not 0.
  virtual void begin_part(std::size_t size) = 0;
  // Whether the client receives each part as a message of its own, so that parts need no separator.
  virtual bool delimits_parts() const { return false; }
  // Of these parts, what the client has not taken.
  virtual std::size_t queued_bytes() const = 0;
  // on_room() follows, once, on a later turn, when that is nothing.
  virtual void want_room(HttpRoom& waiting) = 0;

  // The ledger of this call's connection.
  virtual io::MemoryLedger& memory() = 0;
  // What the handler holds for the client and has not sent yet. It counts as unread output of the connection until the call ends.
  virtual void set_backlog(HttpBacklog backlog) = 0;

  // Instead of both: these headers say that the protocol changes. Then send() sends bytes as they are, end() ends the connection, and `tunnel`
  // hears what the client says. False, and nothing has happened: this version of HTTP does not have that. Requires: on_cancel() was called.
  virtual bool upgrade(const std::vector<HttpHeader>& headers, HttpTunnel& tunnel) = 0;

  // Required of a handler that keeps the call. The last one counts.
  virtual void on_cancel(CallCancelled& waiting) = 0;
  // For an answer that may take for ever: a client that has finished writing counts as gone. Call it behind on_cancel().
  virtual void ends_with_client() {}
  virtual std::string peer_text() const = 0;
  virtual std::string_view verified_identity() const = 0;
  virtual std::uint64_t connection() const = 0;  // as CallContext has it
  virtual bool is_secure() const = 0;            // whether TLS is spoken on it

 protected:
  ~HttpCall() = default;
};

class HttpHandler {
 public:
  virtual void handle(HttpCall& call) = 0;

 protected:
  ~HttpHandler() = default;
};

// What is decided about a request before any page hears of it.
struct HttpAdmission {
  std::vector<HttpHeader> headers;     // of the answer, whoever gives it
  std::optional<HttpResponse> answer;  // in place of the page's
};

class HttpAccess {
 public:
  virtual HttpAdmission admit(const HttpCall& call) = 0;

 protected:
  ~HttpAccess() = default;
};

// --- for the server ---

// `Bad Request` for 400.
std::string_view http_reason(int status);
// What the client is told whose request breaks a rule.
HttpResponse http_refusal(int status, std::string_view why);
// Status 429, with the gRPC status RESOURCE_EXHAUSTED in JSON. Requires: `text` needs no escapes.
HttpResponse http_no_memory(std::string_view text);
// What `%2F` and the like stand for; nullopt for what is no escape.
std::optional<std::string> decode_escapes(std::string_view text, bool plus_is_space);

}  // namespace rpc
