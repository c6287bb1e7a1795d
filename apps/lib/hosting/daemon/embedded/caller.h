// apps/lib/hosting/daemon/embedded/caller.h: checks the program's calls on its own threads, posts them, and chooses the thread for their results.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "apps/lib/hosting/daemon/embedded/open_stream.h"
#include "apps/lib/hosting/daemon/embedded/task_thread.h"
#include "apps/lib/hosting/daemon/embedded/watchdog.h"
#include "lockstep/member.h"

namespace hosting::inline lockstep_internal {

// A member's loop calls the first. The last then returns an error on that thread, where a call would be a handler's side effect.
void mark_loop_thread();
bool is_loop_thread();
std::optional<lockstep::Error> check_calling_thread();

// Any thread may use it.
class Caller {
 public:
  using Request = service::ClientPool::Request;

  // Both threads run until the queue is closed. `parser` is for the large responses of futures, for which a callback may be waiting.
  Caller(const lockstep::detail::Definition& definition, base::Duration timeout, std::shared_ptr<CallQueue> queue, TaskThread& callbacks,
         TaskThread& parser, Watchdog& watchdog);

  // Returns the kind and the path of a call of the service, or why it cannot be made.
  lockstep::Result<Request> find(std::string_view method, const google::protobuf::Message& request,
                                 const google::protobuf::Message& response, bool is_stream) const;

  // After an error the sink gets nothing.
  std::optional<lockstep::Error> begin_call(Request request, lockstep::CallOptions options, lockstep::detail::ResponseSink sink) const;
  // If the sink has callbacks, the callback thread reads the stream. Otherwise the caller does.
  lockstep::Result<std::shared_ptr<OpenStream>> begin_stream(service::StreamClient::Options stream_options,
                                                             const google::protobuf::Message& request, lockstep::CallOptions options,
                                                             lockstep::detail::ResponseSink sink) const;

  base::Duration default_timeout() const { return timeout_; }
  CallQueue& queue() const { return *queue_; }

 private:
  struct Method {
    Request request;
    const google::protobuf::MethodDescriptor* descriptor = nullptr;
  };

  const std::string service_;
  const base::Duration timeout_;
  const std::shared_ptr<CallQueue> queue_;
  TaskThread& callbacks_;
  TaskThread& parser_;
  Watchdog& watchdog_;
  std::map<std::string, Method, std::less<>> methods_;
};

}  // namespace hosting
