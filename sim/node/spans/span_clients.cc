#include "sim/node/spans/span_clients.h"

#include <algorithm>
#include <array>
#include <deque>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/number.h"
#include "core/base/text.h"
#include "core/rpc/client.h"
#include "core/rpc/server.h"
#include "sim/addresses.h"
#include "sim/node/client/server_choice.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr std::string_view kCollectWord = "collect";
constexpr std::string_view kTracedWord = "traced";
constexpr std::array<std::string_view, 3> kParentWords = {"recorded", "unrecorded", "malformed"};  // by Parent
constexpr std::uint32_t kAllCalls = 1'000'000;

constexpr base::Duration kTracedTimeout = std::chrono::seconds(2);
constexpr base::Duration kSpanComesWithin = std::chrono::seconds(6);  // a member batches spans for five seconds
constexpr base::Duration kLookForSpanEvery = std::chrono::milliseconds(500);
constexpr base::Duration kTracedAgainAfter = std::chrono::milliseconds(100);
// After this time no member still waits for an export that the collector ignored.
constexpr base::Duration kExportsSettleAfter = std::chrono::seconds(10);

}  // namespace

class SpanClients::Collector final : private rpc::UnaryHandler, private rpc::CallCancelled {
 public:
  Collector(const io::World& world, SpanClients& kind) : world_(world), kind_(kind), server_(world, {}) {
    server_.add_unary("/opentelemetry.proto.collector.trace.v1.TraceService/Export", *this);
    const bool listens = server_.listen(collector_address(*kind.collector_)).has_value();
    ASSERT(listens);
  }

 private:
  void handle(rpc::UnaryCall& call, std::string_view request) override {
    const base::Duration now = world_.clock.now().since_start();
    kind_.oracle_.on_export(request, now >= kind_.plan_.faults_until + kExportsSettleAfter);
    lockstep::records::TraceExportAnswer answer;
    if (now >= kind_.plan_.faults_until) return call.respond(answer.SerializeAsString());
    switch (io::below(world_.random.draw("collector-manner", {exports_++}), 10)) {
      case 0: return call.fail({rpc::StatusCode::unavailable, "the collector starts"});
      case 1: return call.fail({rpc::StatusCode::invalid_argument, "the collector takes no spans"});
      case 2: return call.on_cancel(*this);
      case 3: answer.mutable_partial_success()->set_rejected_spans(1); break;
      default: break;
    }
    call.respond(answer.SerializeAsString());
  }
  void on_cancelled() override {}

  const io::World& world_;
  SpanClients& kind_;
  std::uint64_t exports_ = 0;
  rpc::Server server_;
};

class SpanClients::Client final : private rpc::ClientCall {
 public:
  Client(const io::World& world, ClientSetting setting, SpanClients& kind)
      : world_(world),
        setting_(std::move(setting)),
        kind_(kind),
        lines_(kind.lines_.of(setting_.client).begin(), kind.lines_.of(setting_.client).end()),
        server_(world, {setting_.servers, kind.plan_.faults_until, setting_.broken, "traced-server", "traced-next-server"}) {
    if (kind.collector_ == setting_.client) collector_.emplace(world, kind);
  }
  void start() { wait_for_line(); }

 private:
  base::Instant now() const { return world_.clock.now(); }
  bool is_owed() const { return lines_.front().at >= kind_.plan_.faults_until; }

  void wait_for_line() {
    while (!lines_.empty() && !is_owed() && now().since_start() >= kind_.plan_.faults_until) lines_.pop_front();  // overdue
    kind_.lines_.is_finished(setting_.client) = lines_.empty();
    if (!lines_.empty()) world_.clock.arm(timer_, std::max(base::Instant(lines_.front().at), now()));
  }

  void on_timer() {
    if (!span_due_) return send_request();
    const bool has_come = kind_.oracle_.has_span(call_);
    if (!has_come && now() < *span_due_) return world_.clock.arm(timer_, now() + kLookForSpanEvery);
    span_due_.reset();
    if (has_come) lines_.pop_front();
    wait_for_line();
  }

  void send_request() {
    const TracedLine& line = lines_.front();
    request_ = line.send({setting_.client, requests_++});
    call_ = kind_.oracle_.add({line.parent, server_.number(), request_->path, request_->key});
    rpc::CallOptions options;
    options.deadline = now() + kTracedTimeout;
    options.metadata = {{"traceparent", kind_.oracle_.trace_parent(call_)}, {"tracestate", std::string(SpanOracle::kTraceState)}};
    is_answered_ = false;
    channel_ = std::make_unique<rpc::Channel>(world_, server_.address(), rpc::ChannelOptions(), nullptr);
    channel_->unary(request_->path, request_->bytes, options, *this);
  }

  void on_message(std::string_view message) override {
    is_answered_ = true;
    server_.on_heard();
    kind_.oracle_.on_done(call_);
    if (request_->on_end) request_->on_end({}, message);
  }

  void on_status(const rpc::Status& status) override {
    if (!is_answered_ && request_->on_end) request_->on_end(status, {});
    if (!is_answered_ || !is_owed()) server_.go_elsewhere();
    if (is_owed() && !is_answered_) return world_.clock.arm(timer_, now() + kTracedAgainAfter);
    if (is_owed() && lines_.front().parent == Parent::recorded && kind_.collector_) {
      span_due_ = now() + kSpanComesWithin;
      return world_.clock.arm(timer_, now() + kLookForSpanEvery);
    }
    lines_.pop_front();
    wait_for_line();
  }

  const io::World& world_;
  const ClientSetting setting_;
  SpanClients& kind_;
  std::deque<TracedLine> lines_;
  ServerChoice server_;
  std::optional<Collector> collector_;
  std::uint32_t requests_ = 0;
  std::optional<TracedRequest> request_;  // the newest
  std::uint64_t call_ = 0;
  bool is_answered_ = false;
  std::optional<base::Instant> span_due_;  // set while the client waits for the span of that call
  std::unique_ptr<rpc::Channel> channel_;
  io::Timer timer_{[this] { on_timer(); }};
};

base::Result<bool> SpanClients::take(const Operation& line) {
  const std::vector<std::string_view> words = base::split_nonempty(line.what, ' ');
  if (words.empty() || (words[0] != kCollectWord && words[0] != kTracedWord)) return false;
  if (words[0] == kCollectWord) {
    const std::optional<std::uint32_t> rate = words.size() == 2 ? base::parse_number<std::uint32_t>(words[1]) : std::nullopt;
    if (collector_ || !rate || *rate > kAllCalls) {
      return base::fail(base::Code::invalid, "`" + line.what + "`: a plan may have one `collect N` line, with N at most 1000000");
    }
    samples_per_million_ = *rate;
    collector_ = line.client;
    if (samples_per_million_ > 0) oracle_.allow_others();
    return true;
  }
  const auto* const parent = words.size() > 2 ? std::ranges::find(kParentWords, words[1]) : kParentWords.end();
  if (parent == kParentWords.end()) {
    return base::fail(base::Code::invalid, "`" + line.what + "` is invalid: expected `traced recorded|unrecorded|malformed OPERATION`");
  }
  base::Result<SendTraced> operation =
      parse_(std::string_view(line.what).substr(static_cast<std::size_t>(words[2].data() - line.what.data())));
  if (!operation) return base::fail(operation.error());
  lines_.add(line.client, {line.at, static_cast<Parent>(parent - kParentWords.begin()), std::move(*operation)});
  return true;
}

std::unique_ptr<io::sim::Program> SpanClients::start(io::sim::Node& node, ClientSetting setting) {
  return std::make_unique<ClientProgram<Client>>(node, std::move(setting), *this);
}

std::optional<SystemUnderTest::Waiting> SpanClients::unanswered() const {
  const std::optional<std::uint32_t> client = lines_.unfinished(plan_.faults_until);
  if (!client) return std::nullopt;
  return SystemUnderTest::Waiting{"client " + std::to_string(*client) + " still waits for a response, or for the span of its request"};
}

void SpanClients::add_counts(std::map<std::string, std::uint64_t>& counts) const {
  if (collector_) counts["spans"] = oracle_.count();
}

node::TracingConfig SpanClients::tracing_of(std::uint32_t machine) const {
  node::TracingConfig config;
  if (!collector_) return config;
  config.is_enabled = true;
  config.collector = collector_address(*collector_);
  config.instance_id = member_name(machine);
  config.samples_per_million = samples_per_million_;
  return config;
}

void draw_spans(io::sim::Decisions& decisions, std::span<const std::string_view> calls, std::string_view last_call, Plan& plan) {
  constexpr std::uint32_t kAmidFaults = 24;
  constexpr std::array<std::uint32_t, 3> kSamples = {0, 100'000, kAllCalls};
  if (!plan.is_focused && decisions.below("plan-spans", {}, 5) != 0) return;
  const std::uint32_t samples = kSamples[decisions.below("plan-span-samples", {}, kSamples.size())];
  plan.operations.push_back({plan.clients, 0, {}, std::string(kCollectWord) + " " + std::to_string(samples)});
  for (std::uint32_t number = 1; number < kAmidFaults; ++number) {
    const std::string_view parent = kParentWords[decisions.below("plan-span-parent", {number}, kParentWords.size())];
    const std::string_view call = calls[decisions.below("plan-span-call", {number}, calls.size())];
    plan.operations.push_back({plan.clients, number, plan.faults_until * number / kAmidFaults,
                               std::string(kTracedWord) + " " + std::string(parent) + " " + std::string(call)});
  }
  plan.operations.push_back(
      {plan.clients, kAmidFaults, plan.faults_until + kExportsSettleAfter, "traced recorded " + std::string(last_call)});
  ++plan.clients;
}

}  // namespace sim
