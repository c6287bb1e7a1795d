// apps/lib/hosting/daemon/embedded/open_stream.h: one stream of the program, as the buffer between the member's loop and the stream's reader.
//
// Invariant: when the reader has emptied the buffer, it notifies the loop, if that has paused the stream or still counts its memory.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <google/protobuf/message.h>

#include "apps/lib/hosting/daemon/embedded/open_call.h"
#include "core/service/client/stream_client.h"

namespace hosting::inline lockstep_internal {

class OpenStream final : public std::enable_shared_from_this<OpenStream> {
 public:
  struct Event {
    enum class Kind : std::uint8_t { message, end, timeout };
    Kind kind = Kind::timeout;
    std::string message = {};
    std::optional<lockstep::Error> error = {};  // at the end
  };

  OpenStream(std::shared_ptr<CallQueue> queue, CallQueue::Permit permit) : queue_(std::move(queue)), permit_(std::move(permit)) {}

  // These are set before the stream is posted.
  service::StreamClient::Options options;
  std::unique_ptr<google::protobuf::Message> request;
  const google::protobuf::Message* response = nullptr;
  Deadline deadline;
  // The loop calls it when the stream has an event again, after next() has found none. It may be empty.
  std::function<void(const std::shared_ptr<OpenStream>& stream)> on_readable;
  void cancel_on(const std::stop_token& token);

  // --- for the reader ---
  // Once the stream has ended, it returns that end each time.
  Event next(Deadline until);
  // Any thread may call it. The stream ends with this error, and the unread messages are dropped.
  void cancel(const lockstep::Error& error);

  // --- for the loop ---
  // The memory of the unread messages. If it is at least `notified_from`, an update follows when they are read.
  std::size_t unread_bytes(std::size_t notified_from);
  bool is_cancelled();
  // Whether it is empty, and has callbacks or a reader that has asked for a message.
  bool is_awaited();
  void push(std::string message);
  // As end(), but a callback gets no further message. The member's stop would wait for each.
  void abort(const lockstep::Error& error);
  // No effect after the first call. The watchdog may call it too.
  void end(std::optional<lockstep::Error> error);

 private:
  void notify(std::unique_lock<std::mutex>& lock);

  const std::shared_ptr<CallQueue> queue_;
  std::mutex mutex_;
  std::condition_variable changed_;
  CallQueue::Permit permit_;  // until the reader has seen the end, or has cancelled
  std::deque<std::string> messages_;
  std::size_t bytes_ = 0;
  bool is_loop_waiting_ = false;   // for an empty buffer
  bool is_reader_waiting_ = true;  // for on_readable
  bool is_asked_ = false;          // next() has found it empty, and it has stayed so
  bool is_ended_ = false;
  std::optional<lockstep::Error> error_;
  std::optional<lockstep::Error> cancellation_;
  OnStop on_stop_;  // last, because its destructor waits for a cancel() that is running
};

}  // namespace hosting
