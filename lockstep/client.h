// lockstep/client.h: a blocking client for any service. Link it with the code that protoc generates from the service's .proto file.
//
//   lockstep::Client client("jobs.Queue", {.endpoints = {"https://a:2379", "https://b:2379", "https://c:2379"}, .ca_file = "ca.pem"});
//   lockstep::Result<jobs::PutResponse> put = client.call<jobs::PutResponse>("Put", request);
//
// A call tries the members in turn until one responds, and retries within a session, so a write takes effect at most once.
//
// A client makes one call at a time, so give each thread its own. Any thread may make the next call; one that overlaps another call fails
// with `failed_precondition`. Do not move or destroy a client during a call. It does nothing between calls, may stay idle for any time,
// and starts threads only to look up host names. It handles no signals and prints nothing. After fork() the child gets a new session.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <google/protobuf/message.h>

#include "lockstep/result.h"
#include "lockstep/stream.h"

namespace lockstep {

class Client {
 public:
  using Timeout = std::chrono::nanoseconds;
  // With this timeout, a call waits for a response, and for a member that can serve the call, for as long as it takes.
  static constexpr Timeout kNoTimeout = Timeout::max();

  struct Options {
    // The members' client URLs. Each is `https://HOST:PORT`, `http://HOST:PORT`, `unixs://PATH`, `unix://PATH` or `HOST:PORT`. The last
    // form uses TLS if one of the PEM files is given. The client starts with the first endpoint.
    std::vector<std::string> endpoints = {};
    // `ca_file`, `cert_file` and `key_file` are the paths of PEM files. Without `ca_file` the system's CAs verify the members. A replaced
    // file takes effect for the next connection.
    std::string ca_file = {};
    std::string cert_file = {};
    std::string key_file = {};
    // The timeout for calls that have no timeout of their own. It includes all retries.
    Timeout timeout = std::chrono::seconds(10);
    // The client sends these headers with every call and stream, for example `{{"authorization", "Bearer " + token}}`. Names are in lower
    // case.
    std::vector<std::pair<std::string, std::string>> metadata = {};
  };

  // `service` is the name in the .proto file, with its package. This does not connect, and cannot fail: calls report bad options.
  Client(std::string service, Options options);
  // Closes the session. It waits at most half a second for that.
  ~Client();
  Client(Client&& other) noexcept;
  Client& operator=(Client&& other) noexcept;

  // Returns the response, or the handler's error unchanged, or an error of the client or the framework:
  //
  //   invalid_argument     The options, the method's name or the types are wrong, or the member rejected the request.
  //   deadline_exceeded    The timeout passed; the message has the last failure. A write may have taken effect, or may still take effect
  //                        before this client's next write.
  //   failed_precondition  The session expired during the call, after an attempt that may have taken effect.
  //   unimplemented        The member does not have the method, or not all members have it yet.
  //
  // An error that is not the handler's may follow an attempt with an unknown outcome, so it does not prove that a write had no effect.
  template <typename Response>
  Result<Response> call(std::string_view method, const google::protobuf::Message& request, std::optional<Timeout> timeout = std::nullopt) {
    return detail::response_of<Response>([&](auto& response) { return call_into(method, request, response, timeout, false); });
  }

  // Makes a read that any member serves from its own state, even without a quorum, if the method allows that. The response may be old, but
  // not older than an earlier response to this client. It fails once with `failed_precondition` if the cluster was restored from a backup.
  template <typename Response>
  Result<Response> call_stale(std::string_view method, const google::protobuf::Message& request,
                              std::optional<Timeout> timeout = std::nullopt) {
    return detail::response_of<Response>([&](auto& response) { return call_into(method, request, response, timeout, true); });
  }

  // Calls a method that has a stream of responses (stream.h). The stream has a connection of its own and does not refer to the client, so
  // you may make calls meanwhile, or move it to another thread. It keeps the metadata that the client has now, until a member rejects that
  // as UNAUTHENTICATED. It then resumes with the client's current metadata, so give each caller's identity a client of its own.
  template <typename Response>
  Stream<Response> stream(std::string_view method, const google::protobuf::Message& request) {
    return Stream<Response>(open_stream(method, request, Response::default_instance()));
  }

  // Adds or replaces an item of Options::metadata, for example to renew a token.
  void set_metadata(std::string name, std::string value);

 private:
  class Impl;

  std::optional<Error> call_into(std::string_view method, const google::protobuf::Message& request, google::protobuf::Message& response,
                                 std::optional<Timeout> timeout, bool is_stale);
  std::unique_ptr<detail::StreamSource> open_stream(std::string_view method, const google::protobuf::Message& request,
                                                    const google::protobuf::Message& response);

  std::unique_ptr<Impl> impl_;
};

}  // namespace lockstep
