#include "sim/etcd/checks/misuse.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <deque>
#include <span>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/text.h"
#include "core/etcd/errors.h"
#include "core/rpc/client.h"
#include "sim/etcd/sizes/sizes.h"
#include "sim/exemptions.h"
#include "sim/node/client/http_response.h"
#include "sim/node/client/outcome.h"
#include "sim/node/client/server_choice.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

constexpr std::string_view kMisuseWord = "misuse";
constexpr base::Duration kMisuseTimeout = std::chrono::seconds(2);
constexpr base::Duration kMisuseAgainAfter = std::chrono::milliseconds(100);

// Whether the member did not examine the request, or cannot serve it at the moment.
bool is_temporary_refusal(const rpc::Status& status) {
  const auto is = [&status](::etcd::ErrorId id) { return status.message == ::etcd::wire_error(id).text; };
  return is_no_answer(status) || meaning_of(status) == ErrorMeaning::refused || is(::etcd::ErrorId::unhealthy) ||
         is(::etcd::ErrorId::member_not_enough_started);
}

bool is_temporary_refusal(HttpResponseReader& answer) {
  const bool is_busy = answer.status() == 408 || answer.status() == 429 || answer.status() == 503;
  return is_busy || answer.body().find("not supported for learner") != std::string::npos ||
         answer.body().find("a profile is being taken") != std::string::npos;
}

}  // namespace

class MisuseClients::Client final : private rpc::ClientCall, private io::StreamHandler {
 public:
  Client(const io::World& world, ClientSetting setting, MisuseClients& kind)
      : world_(world),
        setting_(std::move(setting)),
        kind_(kind),
        lines_(kind.lines_.of(setting_.client).begin(), kind.lines_.of(setting_.client).end()),
        server_(world, {setting_.servers, kind.plan_.faults_until, setting_.broken, "misuse-server", "misuse-next-server"}) {}
  void start() { world_.clock.arm(timer_, base::Instant(lines_.front().at)); }

 private:
  enum class Stage : std::uint8_t { idle, asking, answered, unanswered };
  const Misuse& misuse() const { return *lines_.front().misuse; }
  OperationName name() const { return {setting_.client, lines_.front().number}; }

  void on_timer() {
    if (stage_ == Stage::asking) return end(Stage::unanswered, "no response");
    stage_ = Stage::asking;
    kind_.waits_for_ = misuse().name;
    if (setting_.listener != nullptr)
      setting_.listener->on_asked(name(), member_name(server_.number()) + ": " + std::string(misuse().name));
    std::visit([this](const auto& what) { send_misuse(what); }, misuse().what);
    world_.clock.arm(timer_, world_.clock.now() + kMisuseTimeout);
  }

  // --- gRPC ---

  void send_misuse(const GrpcMisuse& what) {
    channel_ = std::make_unique<rpc::Channel>(world_, server_.address(), rpc::ChannelOptions(), nullptr);
    channel_->open_stream(what.path, {.deadline = {}, .metadata = what.metadata}, *this);
    if (what.missing_bytes > 0) return channel_->send_begin(*this, what.request, what.missing_bytes);
    channel_->send(*this, what.request);
    channel_->half_close(*this);
  }
  void on_message(std::string_view message) override {
    const auto& what = std::get<GrpcMisuse>(misuse().what);
    const bool is_listed = what.answers.empty() || std::ranges::find(what.answers, message) != what.answers.end();
    check_response(what.status.code == rpc::StatusCode::ok && is_listed, "the response " + base::escaped(message.substr(0, 40)));
  }
  void on_status(const rpc::Status& status) override {
    const bool is_error = status.code != rpc::StatusCode::ok;
    const bool is_right = is_error && status == std::get<GrpcMisuse>(misuse().what).status;
    if (!is_right && is_error && is_temporary_refusal(status)) return end(Stage::unanswered, rpc::to_text(status));
    check_response(is_right, rpc::to_text(status));
  }

  // --- HTTP/1.1 ---

  void send_misuse(const HttpMisuse& what) {
    output_ = what.request;
    input_.clear();
    answer_ = {};
    stream_ = world_.network.connect(server_.address(), *this);
  }
  void on_writable() override {
    if (!output_.empty()) output_.erase(0, stream_->write(base::as_bytes(output_)));
  }
  void on_readable() override {
    std::array<std::byte, 4096> buffer;  // NOLINT(cppcoreguidelines-pro-type-member-init): it is read into
    const io::ReadResult read = stream_->read(buffer);
    input_.append(base::as_text(std::span(buffer).first(read.count)));
    answer_.take(input_);
    if (answer_.is_malformed()) return check_response(false, "a response that is not valid HTTP");
    if (!answer_.is_whole()) return read.finished ? end(Stage::unanswered, "the member closed the connection") : void();
    const auto& what = std::get<HttpMisuse>(misuse().what);
    const bool has_header = what.header.first.empty() || answer_.header(what.header.first) == what.header.second;
    const bool is_right = answer_.status() == what.status && answer_.body().find(what.in_body) != std::string::npos && has_header;
    const std::string told = "HTTP " + std::to_string(answer_.status()) + " " + base::escaped(answer_.body().substr(0, 200));
    !is_right&& is_temporary_refusal(answer_) ? end(Stage::unanswered, told) : check_response(is_right, told);
  }
  void on_closed(const base::Error& why) override { end(Stage::unanswered, why.detail); }

  // --- both ---

  void check_response(bool is_right, const std::string& told) {
    if (stage_ != Stage::asking) return;
    end(Stage::answered, told);
    ++kind_.answers_;
    if (is_right) return;
    const auto* const http = std::get_if<HttpMisuse>(&misuse().what);
    const std::string right = http != nullptr ? "HTTP " + std::to_string(http->status) + " " + std::string(http->in_body)
                                              : rpc::to_text(std::get<GrpcMisuse>(misuse().what).status);
    kind_.findings_.safety(kName,
                           "client " + std::to_string(setting_.client) + " sent " + std::string(misuse().name) + " to " +
                               member_name(server_.number()) + ", and received " + told + "; expected " + right,
                           Subject{name(), {}, {}});
  }

  // The connection may be the caller, so it is destroyed at the end of the turn.
  void end(Stage how, const std::string& told) {
    if (stage_ != Stage::asking) return;
    stage_ = how;
    if (how == Stage::unanswered) kind_.findings_.exempt(Exemption::misuse_unanswered);
    if (setting_.listener != nullptr)
      setting_.listener->on_ended(name(), how == Stage::answered ? OperationEnd::answered : OperationEnd::unknown, told);
    timer_.disarm();
    world_.loop.at_end_of_turn(hook_);
  }

  void on_end_of_turn() {
    channel_.reset();
    stream_.reset();
    const bool is_answered = std::exchange(stage_, Stage::idle) == Stage::answered;
    if (is_answered) server_.on_heard();
    const base::Instant now = world_.clock.now();
    const base::Duration calm = kind_.plan_.faults_until;
    if (!is_answered || now.since_start() < calm) server_.go_elsewhere();
    if (!is_answered && lines_.front().at >= calm) return world_.clock.arm(timer_, now + kMisuseAgainAfter);
    lines_.pop_front();
    while (!lines_.empty() && lines_.front().at < calm && now.since_start() >= calm) lines_.pop_front();  // overdue
    kind_.lines_.is_finished(setting_.client) = lines_.empty();
    if (!lines_.empty()) world_.clock.arm(timer_, std::max(base::Instant(lines_.front().at), now));
  }

  const io::World& world_;
  const ClientSetting setting_;
  MisuseClients& kind_;
  std::deque<MisuseLine> lines_;
  ServerChoice server_;
  Stage stage_ = Stage::idle;
  std::unique_ptr<rpc::Channel> channel_;
  std::unique_ptr<io::Stream> stream_;
  std::string output_;
  std::string input_;
  HttpResponseReader answer_;
  io::Timer timer_{[this] { on_timer(); }};
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

base::Result<bool> MisuseClients::take(const Operation& line) {
  const std::vector<std::string_view> words = base::split_nonempty(line.what, ' ');
  if (words.empty() || words[0] != kMisuseWord) return false;
  const auto found = words.size() == 2 ? std::ranges::find(misuses(), words[1], &Misuse::name) : misuses().end();
  if (found == misuses().end())
    return base::fail(base::Code::invalid, "`" + line.what + "` names no request in sim/etcd/checks/misuse_table.cc");
  lines_.add(line.client, {line.number, line.at, &*found});
  return true;
}

std::unique_ptr<io::sim::Program> MisuseClients::start(io::sim::Node& node, ClientSetting setting) {
  return std::make_unique<ClientProgram<Client>>(node, std::move(setting), *this);
}

std::optional<SystemUnderTest::Waiting> MisuseClients::unanswered() const {
  const std::optional<std::uint32_t> client = lines_.unfinished(plan_.faults_until);
  if (!client) return std::nullopt;
  return SystemUnderTest::Waiting{"client " + std::to_string(*client) + " still waits for a response to " + waits_for_};
}

void MisuseClients::add_counts(std::map<std::string, std::uint64_t>& counts) const {
  if (lines_.has_any()) counts["misuses_answered"] = answers_;
}

void draw_misuse(io::sim::Decisions& decisions, Plan& plan) {
  constexpr std::uint32_t kThirdOfThem = 330'000;
  constexpr std::uint32_t kAmidFaults = 40;
  constexpr std::uint32_t kInCalm = 20;
  constexpr base::Duration kIntoCalm = std::chrono::seconds(10);
  if (has_token_ttl(plan) || (!plan.is_focused && !decisions.happens("plan-misuse", {}, kThirdOfThem))) return;
  for (std::uint32_t number = 0; number < kAmidFaults + kInCalm; ++number) {
    const base::Duration at = number < kAmidFaults ? plan.faults_until * number / kAmidFaults : plan.faults_until + kIntoCalm;
    const Misuse& misuse = misuses()[decisions.below("plan-misuse-which", {number}, misuses().size())];
    if (misuse.needs_fixed_group && (plan.spares > 0 || number >= kAmidFaults)) continue;
    plan.operations.push_back({plan.clients, number, at, std::string(kMisuseWord) + " " + std::string(misuse.name)});
  }
  ++plan.clients;
}

}  // namespace sim::etcd
