#include "sim/node/client/unfinished.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/api/kv.pb.h"
#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/format.h"
#include "core/base/number.h"
#include "core/base/text.h"
#include "io/random.h"
#include "sim/plan/swarm.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr std::string_view kUnfinishedWord = "unfinished";
// Limits for one line, because a simulated member uses the simulator's memory.
constexpr std::uint32_t kUnfinishedRequestsMax = 1000;
constexpr std::uint32_t kUnfinishedBytesMax = 1U << 20U;
constexpr std::int64_t kUnfinishedMillisecondsMax = 1'000'000;
constexpr base::Duration kUnfinishedLook = std::chrono::minutes(1);

// No member parses it, so it serves for any method.
std::string request_of(std::uint32_t bytes) {
  etcdserverpb::PutRequest put;
  put.set_key("unfinished");
  put.set_value(std::string(bytes, 'u'));
  return put.SerializeAsString();
}

}  // namespace

std::string to_text(const UnfinishedLine& line) {
  return base::format("{} {} {} {}{}", kUnfinishedWord, line.requests, line.bytes, line.lasting / std::chrono::milliseconds(1),
                      line.is_http ? " http" : "");
}

base::Result<std::optional<UnfinishedLine>> parse_unfinished_line(const Operation& line) {
  const std::vector<std::string_view> words = base::split_nonempty(line.what, ' ');
  if (words.empty() || words[0] != kUnfinishedWord) return std::optional<UnfinishedLine>();
  const bool is_http = words.back() == "http";
  const bool has_all_words = words.size() == (is_http ? 5U : 4U);
  const auto requests = has_all_words ? base::parse_number<std::uint32_t>(words[1]) : std::nullopt;
  const auto bytes = has_all_words ? base::parse_number<std::uint32_t>(words[2]) : std::nullopt;
  const std::int64_t milliseconds = has_all_words ? base::parse_number<std::int64_t>(words[3]).value_or(-1) : -1;
  if (!requests || !bytes || *requests > kUnfinishedRequestsMax || *bytes > kUnfinishedBytesMax || milliseconds < 0 ||
      milliseconds > kUnfinishedMillisecondsMax) {
    return base::fail(
        base::Code::invalid,
        "`" + line.what +
            "` is invalid: expected `unfinished REQUESTS BYTES MILLISECONDS [http]`, with up to 1000 requests of up to a megabyte");
  }
  return UnfinishedLine{line.number, line.at, *requests, *bytes, std::chrono::milliseconds(milliseconds), is_http};
}

void draw_unfinished(io::sim::Decisions& decisions, Plan& plan) {
  constexpr std::uint32_t kHalfOfThem = 500'000;
  constexpr std::uint64_t kLinesMax = 6;
  if (!plan.is_focused && (!has_more_faults(decisions) || !decisions.happens("plan-unfinished", {}, kHalfOfThem))) return;
  const std::uint64_t count = 1 + decisions.below("plan-unfinished-lines", {}, kLinesMax);
  std::vector<Operation> lines;
  for (std::uint64_t i = 0; i < count; ++i) {
    UnfinishedLine line;
    line.at = decisions.between("plan-unfinished-at", {i}, std::chrono::milliseconds(500), plan.faults_until);
    line.requests = 1 + static_cast<std::uint32_t>(decisions.below("plan-unfinished-requests", {i}, 30));
    line.bytes = 1U << decisions.below("plan-unfinished-bytes", {i}, 18);
    line.is_http = decisions.below("plan-unfinished-http", {i}, 3) == 0;
    // One connection in three stays open until the end of the run.
    if (decisions.below("plan-unfinished-stays", {i}, 3) > 0) {
      line.lasting = std::chrono::milliseconds(1 + decisions.below("plan-unfinished-lasting", {i}, 15'000));
    }
    lines.push_back({plan.clients, static_cast<std::uint32_t>(i), line.at, to_text(line)});
  }
  append_client(std::move(lines), plan);
}

// --- the client ---------------------------------------------------------------------------------------

Unfinished::Unfinished(const io::World& world, const ClientSetting& setting, UnfinishedPaths paths, std::vector<UnfinishedLine> lines)
    : world_(world), servers_(setting.servers), paths_(std::move(paths)) {
  std::stable_sort(lines.begin(), lines.end(), [](const UnfinishedLine& a, const UnfinishedLine& b) { return a.at < b.at; });
  lines_.assign(lines.begin(), lines.end());
}

void Unfinished::HttpRequest::on_writable() {
  if (!unsent.empty()) unsent.erase(0, stream->write(base::as_bytes(unsent)));
}

void Unfinished::on_timer() {
  const base::Instant now = world_.clock.now();
  connections_.remove_if([now](const Connection& one) { return one.until <= now; });
  while (!lines_.empty() && base::Instant(lines_.front().at) <= now) {
    begin(lines_.front());
    lines_.pop_front();
  }
  base::Instant next = now + kUnfinishedLook;
  if (!lines_.empty()) next = std::min(next, base::Instant(lines_.front().at));
  for (const Connection& one : connections_) next = std::min(next, one.until);
  world_.clock.arm(timer_, next);
}

void Unfinished::begin(const UnfinishedLine& line) {
  const std::uint64_t server = io::below(world_.random.draw("unfinished-server", {line.number}), servers_.size());
  Connection& one = connections_.emplace_back();
  one.until = line.lasting == base::Duration::zero() ? base::Instant(base::Duration::max()) : world_.clock.now() + line.lasting;
  if (line.is_http) {
    for (std::uint32_t i = 0; i < line.requests; ++i) {
      HttpRequest& request = one.http_requests.emplace_back();
      request.unsent =
          "POST " + paths_.http + " HTTP/1.1\r\nHost: member\r\nContent-Length: " + std::to_string(line.bytes + 1) + "\r\n\r\n";
      request.unsent.append(line.bytes, ' ');
      request.stream = world_.network.connect(servers_[server], request);
    }
    return;
  }
  one.channel = std::make_unique<rpc::Channel>(world_, servers_[server], rpc::ChannelOptions(), nullptr);
  const std::string request = request_of(line.bytes);
  for (std::uint32_t i = 0; i < line.requests; ++i) {
    Call& call = one.calls.emplace_back();
    one.channel->open_stream(paths_.grpc, {}, call);
    one.channel->send_begin(call, request, 1);
  }
}

// --- all such clients ---------------------------------------------------------------------------------

base::Result<bool> UnfinishedClients::take(const Operation& line) {
  base::Result<std::optional<UnfinishedLine>> parsed = parse_unfinished_line(line);
  if (!parsed) return base::fail(parsed.error());
  if (!*parsed) return false;
  requests_ += (*parsed)->requests;
  lines_.add(line.client, **parsed);
  return true;
}

std::unique_ptr<io::sim::Program> UnfinishedClients::start(io::sim::Node& node, ClientSetting setting) {
  const std::uint32_t client = setting.client;
  return std::make_unique<ClientProgram<Unfinished>>(node, setting, paths_, lines_.of(client));
}

void UnfinishedClients::add_counts(std::map<std::string, std::uint64_t>& counts) const {
  if (lines_.has_any()) counts["unfinished"] = requests_;
}

}  // namespace sim
