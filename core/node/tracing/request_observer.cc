#include "core/node/tracing/request_observer.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "core/base/log_text.h"
#include "core/node/tracing/request_steps.h"

namespace node::inline lockstep_internal {

namespace {

// How a log line shows the response.
std::string answer_text(const RequestSummary& summary, const rpc::EndedCall& call) {
  if (call.status.code != rpc::StatusCode::ok) return {};
  const std::string size = "size:" + std::to_string(call.answer_size);
  return summary.kind == "range" ? "range_response_count:" + std::to_string(call.steps.keys) + " " + size : size;
}

std::string request_of(const RequestSummary& summary, std::string_view path) {
  if (summary.kind.empty()) return std::string(path.substr(path.rfind('/') + 1));  // its content may be a secret
  return summary.is_read_only ? summary.text : std::string(summary.kind) + ":<" + summary.text + ">";
}

}  // namespace

RequestObserver::RequestObserver(Context& context) : context_(context) {
  const Config& config = context.config;
  slow_ = std::max(std::min(config.warning_apply_duration, config.warning_unary_request_duration), base::Duration(0));
  const RequestDescriber& describer = *this;
  if (config.tracing.is_enabled) tracer_.emplace(context.world, config.tracing, context.replica.timeline(), describer);
}

void RequestObserver::on_ended(const rpc::EndedCall& call) {
  if ((call.interest & kTraced) != 0) tracer_->on_ended(call);
  const base::Duration took = call.ended - call.began;
  const bool may_wait = waits_for_others(call.path);
  if (!may_wait && slowest_.wants(call.ended, took)) record_slow_request(call);
  if (may_wait && !logs_waiting_calls()) return;
  if ((call.interest & kLogged) != 0 || took > slow_) log(call);
}

void RequestObserver::record_slow_request(const rpc::EndedCall& call) {
  RequestSummary summary = describe(call.path, call.request, call.request_size, call.answer);
  slowest_.add({call.ended, call.ended - call.began, std::string(call.path.substr(call.path.rfind('/') + 1)), std::move(summary.text),
                steps_text(call, context_.replica.timeline()), call.status.message, 0});
}

bool RequestObserver::has_line() {
  constexpr base::Duration kSecond = std::chrono::seconds(1);
  const base::Instant now = context_.world.clock.now();
  if (lines_ == 0 || now - second_ >= kSecond) {
    second_ = now;
    lines_ = 0;
    if (left_out_ > 0) {
      context_.world.observer.log(io::Level::warn, "some requests were not logged because of the log rate limit",
                                  {{"count", static_cast<std::int64_t>(std::exchange(left_out_, 0))}});
    }
  }
  if (lines_ < kLinesPerSecond) return ++lines_ > 0;
  ++left_out_;
  return false;
}

void RequestObserver::log(const rpc::EndedCall& call) {
  io::Observer& observer = context_.world.observer;
  const Config& config = context_.config;
  const base::Duration took = call.ended - call.began;
  const bool is_slow = took > config.warning_unary_request_duration;
  const io::Level level = observer.hears(io::Level::debug) && !is_slow ? io::Level::debug : io::Level::warn;
  const bool is_slow_to_apply = took > config.warning_apply_duration && (call.steps.entry != 0 || call.steps.read_began != base::Instant());
  const bool has_stats = is_slow || level == io::Level::debug;
  if ((!is_slow_to_apply && !has_stats) || !has_line()) return;

  const RequestSummary summary = describe(call.path, call.request, call.request_size, call.answer);
  const std::string way = steps_text(call, context_.replica.timeline());
  const std::string took_text = base::duration_text(took);
  if (is_slow_to_apply) {
    const std::string expected = base::duration_text(config.warning_apply_duration);
    const std::string request = request_of(summary, call.path);
    const std::string answer = answer_text(summary, call);
    const std::string_view prefix = !summary.is_read_only ? "" : summary.kind == "range" ? "read-only range " : "read-only txn ";
    const std::array<io::LogField, 7> fields = {{{"took", std::string_view(took_text)},
                                                 {"expected-duration", std::string_view(expected)},
                                                 {"prefix", prefix},
                                                 {"request", std::string_view(request)},
                                                 {"response", std::string_view(answer)},
                                                 {"steps", std::string_view(way)},
                                                 {"error", std::string_view(call.status.message)}}};
    observer.log(io::Level::warn, "apply request took too long", std::span(fields.data(), call.status.code == rpc::StatusCode::ok ? 6 : 7));
  }
  if (!has_stats) return;
  const std::string start =
      wall_time_text({context_.world.clock.wall_now().nanoseconds - (context_.world.clock.now() - call.began).count()});
  const std::string remote = call.context.peer_text();
  const bool is_range = summary.kind == "range";
  const bool says_size = summary.count >= 0;
  observer.log(level, "request stats",
               {{"start time", std::string_view(start)},
                {"time spent", std::string_view(took_text)},
                {"remote", std::string_view(remote)},
                {"response type", call.path},
                {"request count", summary.count},
                {"request size", summary.size},
                {"response count", is_range ? static_cast<std::int64_t>(call.steps.keys) : summary.answer_count},
                {"response size", says_size ? static_cast<std::int64_t>(call.answer_size) : std::int64_t{-1}},
                {"request content", std::string_view(summary.text)},
                {"steps", std::string_view(way)}});
}

}  // namespace node
