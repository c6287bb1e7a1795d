#include "sim/node/client/caller.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "sim/node/client/outcome.h"

namespace sim::inline lockstep_internal {

// One request, from sending to its end.
class Caller::Call final : public rpc::ClientCall {
 public:
  Call(Caller& caller, std::string_view called, Then then, Patience patience, bool is_stream)
      : path(called),
        member(caller.server()),
        asked_at(caller.world_.clock.now()),
        caller_(caller),
        then_(std::move(then)),
        patience_(patience),
        is_stream_(is_stream) {}

  void on_message(std::string_view message) override {
    if (each_) return each_(message);
    answer_ = message;
    if (is_stream_) caller_.on_over(*this, {});  // and this is gone
  }
  void on_status(const rpc::Status& status) override { caller_.on_over(*this, status); }
  void tell(const rpc::Status& status) const { then_(status, answer_); }
  void follow(std::function<void(std::string_view)> each) { each_ = std::move(each); }
  Patience patience() const { return patience_; }

  const std::string path;
  const std::uint32_t member;
  const base::Instant asked_at;

 private:
  Caller& caller_;
  const Then then_;
  const Patience patience_;
  const bool is_stream_;
  std::function<void(std::string_view)> each_;
  std::string answer_;
};

Caller::Caller(const io::World& world, ServerChoiceOptions servers, base::Duration patience, WaitReporter waits)
    : world_(world), server_(world, std::move(servers)), patience_(patience), waits_(waits) {}

Caller::~Caller() = default;

Caller::Call& Caller::begin(std::string_view path, Then then, Patience patience, bool is_stream) {
  if (calls_.empty()) draining_.clear();
  if (channel_ == nullptr || channel_->is_closed()) {
    if (!calls_.empty()) draining_.push_back(std::move(channel_));
    channel_ = std::make_unique<rpc::Channel>(world_, server_.address(), rpc::ChannelOptions{}, nullptr);
  }
  calls_.push_back(std::make_unique<Call>(*this, path, std::move(then), patience, is_stream));
  return *calls_.back();
}

rpc::CallOptions Caller::options(base::Duration timeout) const {
  rpc::CallOptions options;
  options.deadline = world_.clock.now() + timeout;
  if (!token_.empty()) options.metadata.emplace_back("token", token_);
  return options;
}

void Caller::ask(std::string_view path, const std::string& request, Then then) {
  Call& call = begin(path, std::move(then), Patience::usual, false);
  channel_->unary(path, request, options(patience_), call);
}

void Caller::ask_and_wait(std::string_view path, const std::string& request, Then then, base::Duration timeout) {
  Call& call = begin(path, std::move(then), Patience::longer, false);
  channel_->unary(path, request, options(timeout), call);
}

void Caller::ask_stream(std::string_view path, const std::string& request, Then then) {
  Call& call = begin(path, std::move(then), Patience::usual, true);
  channel_->open_stream(path, options(patience_), call);
  channel_->send(call, request);
}

void Caller::follow_stream(std::string_view path, const std::string& request, std::function<void(std::string_view answer)> each, Then then,
                           base::Duration timeout) {
  Call& call = begin(path, std::move(then), Patience::longer, true);
  call.follow(std::move(each));
  channel_->open_stream(path, options(timeout), call);
  channel_->send(call, request);
  channel_->half_close(call);
}

void Caller::report_wait(const Call& call, std::string_view failure) const {
  const bool is_long_work = call.path.ends_with("/Compact") || call.path.ends_with("/Defragment");  // Exemption::long_work_has_no_limit
  if (call.patience() == Patience::longer || is_long_work) return;
  const std::string what = "a response to " + call.path;
  waits_.report({.member = call.member, .what = what, .waited = world_.clock.now() - call.asked_at, .failure = failure});
}

void Caller::on_over(Call& call, const rpc::Status& status) {
  const auto place = std::find_if(calls_.begin(), calls_.end(), [&](const std::unique_ptr<Call>& one) { return one.get() == &call; });
  ASSERT(place != calls_.end());
  const std::unique_ptr<Call> over = std::move(*place);
  calls_.erase(place);
  report_wait(*over, status.code == rpc::StatusCode::unavailable ? status.message : std::string_view());
  if (status.code == rpc::StatusCode::ok) server_.on_heard();
  else if (is_no_answer(status) && over->patience() == Patience::usual) go_elsewhere();
  over->tell(status);
}

void Caller::go_elsewhere() {
  channel_.reset();
  draining_.clear();
  server_.go_elsewhere();
  // A callback may send another request.
  const std::list<std::unique_ptr<Call>> over = std::exchange(calls_, {});
  for (const std::unique_ptr<Call>& call : over) report_wait(*call, {});
  for (const std::unique_ptr<Call>& call : over) call->tell({rpc::StatusCode::unavailable, "the client went elsewhere"});
}

void Caller::on_calm() {
  if (server_.is_broken()) go_elsewhere();
}

}  // namespace sim
