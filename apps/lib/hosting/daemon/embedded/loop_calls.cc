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

// Moves the messages of one stream from its client to its buffer, and reports their memory to the port. So it outlasts the stream's end
// until the program has read them.
class LoopCalls::Reader final {
 public:
  Reader(LoopCalls& calls, std::shared_ptr<OpenStream> stream)
      : calls_(calls), world_(calls.world_.world()), memory_(calls.port_.memory()), stream_(std::move(stream)) {
    service::StreamClient::Options options = stream_->options;
    options.on_ready = [this] { on_ready(); };
    options.is_awaited = [this] { return stream_->is_awaited(); };
    client_.emplace(world_, calls.port_, std::move(options), *stream_->request, *stream_->response);
    if (const std::optional<base::Instant> deadline = calls.instant_of(stream_->deadline)) world_.clock.arm(timer_, *deadline);
  }
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;
  ~Reader() { memory_.change(io::MemoryUse::streams, held_bytes_, 0); }

  void update() { world_.loop.at_end_of_turn(hook_); }
  // Whether callbacks have yet to get the last messages of a stream that has ended.
  bool is_draining() const { return !client_ && stream_->on_readable; }
  void abort(const lockstep::Error& error) { stream_->abort(error); }

 private:
  static constexpr std::size_t kBufferBytesMax = 256U << 10U;
  // Fewer bytes do not count, because the program would have to wake the loop after each small message.
  static constexpr std::size_t kCountedBytesMin = 1024;

  void on_ready() {
    while (std::optional<std::string> message = client_->take()) stream_->push(std::move(*message));
    count_buffer();
    if (client_->status()) update();
  }

  void count_buffer() {
    const std::size_t bytes_max = std::clamp<std::size_t>(memory_.stream_bytes_max(), 1, kBufferBytesMax);
    const std::size_t bytes_min = client_ ? std::min(bytes_max, kCountedBytesMin) : 1;
    const std::size_t bytes = stream_->unread_bytes(bytes_min);
    memory_.change(io::MemoryUse::streams, held_bytes_, bytes >= bytes_min ? bytes : 0);
    if (client_) client_->pause(bytes >= bytes_max);
  }

  void on_end_of_turn() {
    const std::optional<rpc::Status> status = client_ ? client_->status() : std::nullopt;
    if (stream_->is_cancelled()) end(std::nullopt);
    else if (status) end(status->code == rpc::StatusCode::ok ? std::nullopt : std::optional(error_of(*status)));
    count_buffer();
    if (!client_ && held_bytes_ == 0) calls_.readers_.erase(stream_.get());
  }

  void on_timer() {
    const std::string& failure = client_->last_failure();
    end(client::client_error(lockstep::Code::deadline_exceeded,
                             "the deadline passed" + (failure.empty() ? "" : "; the last failure was " + failure)));
    update();
  }

  void end(std::optional<lockstep::Error> error) {
    stream_->end(std::move(error));
    client_.reset();
    timer_.disarm();
  }

  LoopCalls& calls_;
  const io::World& world_;
  io::MemoryLedger& memory_;
  const std::shared_ptr<OpenStream> stream_;
  std::optional<service::StreamClient> client_;  // until the stream's end
  std::size_t held_bytes_ = 0;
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
  for (const auto& [stream, reader] : readers_) reader->abort(error);
  readers_.clear();
}

bool LoopCalls::is_busy() {
  const auto is_draining = [](const auto& one) { return one.second->is_draining(); };
  return pool_.has_calls() || !queue_.take().empty() || std::ranges::any_of(readers_, is_draining);
}

}  // namespace hosting
