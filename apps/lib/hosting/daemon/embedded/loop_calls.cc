#include "apps/lib/hosting/daemon/embedded/loop_calls.h"

#include <sys/epoll.h>

#include <algorithm>
#include <utility>

#include "apps/lib/client/call_check.h"
#include "core/base/assert.h"
#include "io/slice.h"
#include "io/work_list.h"

namespace hosting::inline lockstep_internal {

namespace {

lockstep::Error error_of(rpc::Status status) { return {static_cast<lockstep::Code>(status.code), std::move(status.message)}; }
rpc::Status status_of(lockstep::Error error) { return {static_cast<rpc::StatusCode>(error.code), std::move(error.message)}; }

}  // namespace

lockstep::Error call_cancelled() { return client::client_error(lockstep::Code::cancelled, "the program has cancelled the call"); }

// Moves the messages of one stream from its client to its buffer.
class LoopCalls::Reader final {
 public:
  Reader(LoopCalls& calls, std::shared_ptr<OpenStream> stream)
      : calls_(calls),
        world_(calls.world_.world()),
        stream_(std::move(stream)),
        client_(world_, calls.port_, with_callback(stream_->options), *stream_->request, *stream_->response) {
    if (const std::optional<base::Instant> deadline = calls.instant_of(stream_->deadline)) world_.clock.arm(timer_, *deadline);
  }
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;

  void update() { world_.loop.at_end_of_turn(hook_); }
  // Destroys the reader.
  void end(std::optional<lockstep::Error> error) {
    stream_->end(std::move(error));
    calls_.readers_.erase(stream_.get());
  }

 private:
  service::StreamClient::Options with_callback(service::StreamClient::Options options) {
    options.on_ready = [this] { update(); };
    return options;
  }

  void on_end_of_turn() {
    if (stream_->is_cancelled()) return end(std::nullopt);
    while (stream_->has_room()) {
      std::optional<std::string> message = client_.take();
      if (!message) break;
      stream_->push(std::move(*message));
    }
    const std::optional<rpc::Status> status = client_.status();
    if (status) end(status->code == rpc::StatusCode::ok ? std::nullopt : std::optional(error_of(*status)));
  }

  void on_timer() {
    const std::string& failure = client_.last_failure();
    end(client::client_error(lockstep::Code::deadline_exceeded,
                             "the deadline passed" + (failure.empty() ? "" : "; the last failure was " + failure)));
  }

  LoopCalls& calls_;
  const io::World& world_;
  const std::shared_ptr<OpenStream> stream_;
  service::StreamClient client_;
  io::Timer timer_{[this] { on_timer(); }};
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

LoopCalls::LoopCalls(io::real::RealWorld& world, CallQueue& queue, service::LocalPort& port, bool has_authenticator)
    : world_(world), queue_(queue), port_(port), id_(world.loop().enroll(*this)), pool_(world.world(), port, {has_authenticator}) {
  world_.loop().watch(id_, queue_.descriptor(), EPOLLIN | EPOLLET);
}

LoopCalls::~LoopCalls() {
  ASSERT(!pool_.has_calls() && readers_.empty());
  world_.loop().retire(id_);
}

bool LoopCalls::post(CallQueue& queue, std::shared_ptr<OpenCall> call) {
  return queue.post([call = std::move(call)](LoopCalls* calls) {
    if (calls != nullptr) calls->begin(call);
    else call->finish(member_stopped());
  });
}

bool LoopCalls::post(CallQueue& queue, std::shared_ptr<OpenStream> stream) {
  return queue.post([stream = std::move(stream)](LoopCalls* calls) {
    if (calls != nullptr) calls->begin(stream);
    else stream->end(member_stopped());
  });
}

// A cancellation may overtake its call.
bool LoopCalls::post_cancellation(CallQueue& queue, std::weak_ptr<OpenCall> call) {
  return queue.post([weak = std::move(call)](LoopCalls* calls) {
    const std::shared_ptr<OpenCall> open = weak.lock();
    if (open == nullptr || calls == nullptr) return;
    open->is_cancelled = true;
    if (open->ticket != 0) calls->pool_.cancel(open->ticket, status_of(call_cancelled()));
  });
}

bool LoopCalls::post_update(CallQueue& queue, std::weak_ptr<OpenStream> stream) {
  return queue.post([weak = std::move(stream)](LoopCalls* calls) {
    if (calls == nullptr) return;
    const auto found = calls->readers_.find(weak.lock().get());
    if (found != calls->readers_.end()) found->second->update();
  });
}

void LoopCalls::on_ready(std::uint32_t /*events*/) {
  std::deque<CallQueue::Task>& tasks = queue_.take();
  io::Slice slice = io::Slice::beside_others(world_.loop().budget());
  while (!tasks.empty() && slice.take(io::Work::call_begun)) {
    const CallQueue::Task task = std::move(tasks.front());
    tasks.pop_front();
    task(this);
  }
  if (!tasks.empty()) world_.loop().again(id_);
}

std::optional<base::Instant> LoopCalls::instant_of(Deadline deadline) const {
  if (!deadline) return std::nullopt;
  // moment() is read last, so that the call does not end early.
  const base::Duration left = *deadline - std::chrono::steady_clock::now();
  const io::Clock& clock = world_.world().clock;
  return left > base::Duration() ? clock.moment() + left : clock.now();
}

void LoopCalls::begin(const std::shared_ptr<OpenCall>& call) {
  if (call->is_cancelled || call->is_ended) return call->finish(call_cancelled());
  world_.loop().budget().pay(io::Work::kilobyte, call->request.bytes.size() / 1024);
  call->request.deadline = instant_of(call->deadline);
  call->ticket = pool_.call(std::move(call->request), [call](rpc::Status status, std::string response) {
    call->ticket = 0;
    if (status.code == rpc::StatusCode::ok) call->finish(std::move(response));
    else call->finish(error_of(std::move(status)));
  });
}

void LoopCalls::begin(const std::shared_ptr<OpenStream>& stream) {
  if (stream->is_cancelled()) return stream->end(std::nullopt);
  readers_.emplace(stream.get(), std::make_unique<Reader>(*this, stream));
}

void LoopCalls::end_all(const lockstep::Error& error) {
  pool_.cancel_all(status_of(error));
  while (!readers_.empty()) readers_.begin()->second->end(error);
}

}  // namespace hosting
