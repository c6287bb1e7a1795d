#include "apps/lib/hosting/daemon/embedded/caller.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "apps/lib/client/call_check.h"
#include "apps/lib/hosting/daemon/embedded/loop_calls.h"
#include "core/base/assert.h"
#include "core/base/utf8.h"
#include "core/service/protocol.h"

namespace hosting::inline lockstep_internal {

namespace {

using lockstep::detail::ResponseSink;

// The loop parses smaller responses of futures itself, which saves a thread's wake-up.
constexpr std::size_t kParsedOnLoopBytesMax = 2U << 10U;

thread_local bool runs_loop = false;

lockstep::Result<service::ClientMetadata> take_metadata(lockstep::CallOptions& options) {
  constexpr std::size_t kCallerBytesMax = 1024;
  if (std::optional<lockstep::Error> error = check_calling_thread()) return std::move(*error);
  if (const std::string wrong = service::check_metadata(options.metadata); !wrong.empty()) return client::bad_use(wrong);
  if (options.caller.size() > kCallerBytesMax || !base::is_utf8(options.caller)) {
    return client::bad_use("CallOptions::caller must be UTF-8, and have at most 1024 bytes");
  }
  if (!options.caller.empty()) options.metadata.emplace_back(service::kLocalCallerHeader, std::move(options.caller));
  return std::move(options.metadata);
}

// Runs one callback of the stream. The last one destroys both, which the loop must not do.
void read_for_callbacks(const std::shared_ptr<OpenStream>& stream, const std::shared_ptr<ResponseSink>& sink) {
  OpenStream::Event event = stream->next(std::chrono::steady_clock::time_point());
  if (event.kind == OpenStream::Event::Kind::timeout) return;
  if (event.kind == OpenStream::Event::Kind::end) return std::exchange(*sink, {}).end(std::move(event.error));
  TaskThread::post_here([stream, sink] { read_for_callbacks(stream, sink); });
  sink->take(std::move(event.message));
}

}  // namespace

void mark_loop_thread() { runs_loop = true; }
bool is_loop_thread() { return runs_loop; }

std::optional<lockstep::Error> check_calling_thread() {
  if (!runs_loop) return std::nullopt;
  return client::client_error(lockstep::Code::failed_precondition, "a handler must not use a member; send the request through an outbox");
}

Caller::Caller(const lockstep::detail::Definition& definition, base::Duration timeout, std::shared_ptr<CallQueue> queue,
               TaskThread& callbacks, TaskThread& parser, Watchdog& watchdog)
    : service_(definition.name), timeout_(timeout), queue_(std::move(queue)), callbacks_(callbacks), parser_(parser), watchdog_(watchdog) {
  const google::protobuf::ServiceDescriptor& service = *google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(service_);
  for (int i = 0; i < service.method_count(); ++i) {
    const std::string name(service.method(i)->name());
    methods_[name] = {{service::ClientPool::Kind::read, "/" + service_ + "/" + name, {}}, service.method(i)};
  }
  for (const lockstep::detail::Method& method : definition.methods) {
    if (method.is_write) methods_[method.name].request.kind = service::ClientPool::Kind::write;
  }
}

// check_method() compares names, and words the error. A right call needs neither.
lockstep::Result<Caller::Request> Caller::find(std::string_view method, const google::protobuf::Message& request,
                                               const google::protobuf::Message& response, bool is_stream) const {
  const auto found = methods_.find(method);
  const google::protobuf::MethodDescriptor* const descriptor = found != methods_.end() ? found->second.descriptor : nullptr;
  const bool is_right = descriptor != nullptr && descriptor->input_type() == request.GetDescriptor() &&
                        descriptor->output_type() == response.GetDescriptor() && descriptor->server_streaming() == is_stream &&
                        !descriptor->client_streaming() && request.IsInitialized() &&
                        request.ByteSizeLong() <= std::numeric_limits<int>::max();
  if (!is_right) {
    std::optional<lockstep::Error> error = client::check_method(service_, std::string(method), request, response, is_stream);
    if (error) return std::move(*error);
  }
  ASSERT(found != methods_.end());
  return found->second.request;
}

std::optional<lockstep::Error> Caller::begin_call(Request request, lockstep::CallOptions options, ResponseSink sink) const {
  lockstep::Result<service::ClientMetadata> metadata = take_metadata(options);
  if (!metadata) return metadata.error();
  if (options.is_stale && request.kind == service::ClientPool::Kind::write) {
    return client::bad_use(request.path.substr(1) + " is a write; call it without CallOptions::is_stale");
  }
  lockstep::Result<CallQueue::Permit> permit = queue_->admit(request.bytes.size());
  if (!permit) return permit.error();

  const auto call = std::make_shared<OpenCall>(std::move(*permit));
  call->request = std::move(request);
  call->request.metadata = std::move(*metadata);
  if (options.is_stale) call->request.kind = service::ClientPool::Kind::stale_read;
  call->deadline = deadline_after(options.timeout.value_or(timeout_));
  call->deliver = [this, sink = std::move(sink)](CallQueue::Permit own, lockstep::Result<std::string> result) mutable {
    const bool is_small = !result || result->size() <= kParsedOnLoopBytesMax;
    if (!sink.is_callback && is_small) {
      own.release();
      return sink.take(std::move(result));
    }
    // The callback is destroyed on its own thread too.
    TaskThread& thread = sink.is_callback ? callbacks_ : parser_;
    thread.post([held = std::make_shared<CallQueue::Permit>(std::move(own)), take = std::exchange(sink.take, nullptr),
                 result = std::move(result)]() mutable {
      held->release();
      take(std::move(result));
    });
  };
  call->stop = options.stop;
  if (options.stop.stop_possible()) {
    call->on_stop.emplace(options.stop, [queue = queue_, weak = std::weak_ptr(call)] { LoopCalls::post_cancellation(*queue, weak); });
  }
  if (!LoopCalls::post(*queue_, call)) return member_stopped();
  watchdog_.watch(call);
  return std::nullopt;
}

lockstep::Result<std::shared_ptr<OpenStream>> Caller::begin_stream(service::StreamClient::Options stream_options,
                                                                   const google::protobuf::Message& request, lockstep::CallOptions options,
                                                                   ResponseSink sink) const {
  lockstep::Result<service::ClientMetadata> metadata = take_metadata(options);
  if (!metadata) return metadata.error();
  if (options.is_stale) return client::bad_use("a stream cannot be stale; call it without CallOptions::is_stale");
  lockstep::Result<CallQueue::Permit> permit = queue_->admit(request.ByteSizeLong());
  if (!permit) return permit.error();

  auto stream = std::make_shared<OpenStream>(queue_, std::move(*permit));
  stream->options = std::move(stream_options);
  stream->options.metadata.append_range(*metadata);
  stream->request.reset(request.New());
  stream->request->CopyFrom(request);
  stream->response = sink.type;
  stream->deadline = deadline_after(options.timeout.value_or(base::Duration::max()));
  if (sink.is_callback) {
    stream->on_readable = [&callbacks = callbacks_, shared = std::make_shared<ResponseSink>(std::move(sink))](const auto& own) {
      callbacks.post([own, shared] { read_for_callbacks(own, shared); });
    };
  }
  stream->cancel_on(options.stop);
  if (!LoopCalls::post(*queue_, stream)) return member_stopped();
  watchdog_.watch(stream);
  return stream;
}

}  // namespace hosting
