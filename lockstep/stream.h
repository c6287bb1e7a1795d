// lockstep/stream.h: the messages of a streaming method, as Client::stream() and TestClient::stream() return them.
//
//   lockstep::Stream<Change> changes = client.stream<Change>("Changes", request);
//   while (const std::optional<Change> change = changes.next()) print(*change);
//   if (changes.error()) report(*changes.error());
//
// If its member fails, the stream continues on another one. A cursor then neither misses nor repeats a message, and a live query never
// goes back to an older response.
#pragma once

#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include <google/protobuf/message.h>

#include "lockstep/context.h"
#include "lockstep/result.h"

namespace lockstep {
namespace detail {

class StreamSource {
 public:
  virtual ~StreamSource() = default;
  // Returns whether it has set `message`. Otherwise it sets `error`, unless the stream has ended with the status OK.
  virtual bool next(google::protobuf::Message& message, std::optional<Duration> timeout, std::optional<Error>& error) = 0;
};

// Makes a blocking call of a Client or a TestClient. `call` fills in the response that it gets, or returns an error.
template <typename Response, typename Call>
Result<Response> response_of(const Call& call) {
  static_assert(std::is_base_of_v<google::protobuf::Message, Response>, "call<Response>() needs the method's response message");
  Response response;
  if (std::optional<Error> error = call(response)) return std::move(*error);
  return Result<Response>(std::move(response));
}

}  // namespace detail

template <typename Response>
class Stream {
  static_assert(std::is_base_of_v<google::protobuf::Message, Response>, "stream<Response>() needs the method's response message");

 public:
  explicit Stream(std::unique_ptr<detail::StreamSource> source) : source_(std::move(source)) {}

  // Waits for the next message; the first call starts the stream. Returns nullopt if the stream has ended or failed, or if the timeout has
  // passed. After a timeout you may call it again. Without `timeout`, a Client waits for as long as it takes, and a simulated run chooses a
  // random timeout.
  std::optional<Response> next(std::optional<Duration> timeout = std::nullopt) {
    error_.reset();
    Response message;
    if (!source_->next(message, timeout, error_)) return std::nullopt;
    return message;
  }
  // Returns why the last next() returned no message: the handler's error, or an error of the framework such as `deadline_exceeded`. It is
  // empty if a cursor has reached its end.
  const std::optional<Error>& error() const { return error_; }

 private:
  std::unique_ptr<detail::StreamSource> source_;
  std::optional<Error> error_;
};

}  // namespace lockstep
