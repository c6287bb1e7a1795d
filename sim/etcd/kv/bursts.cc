#include "sim/etcd/kv/bursts.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/number.h"
#include "core/base/text.h"
#include "io/random.h"
#include "sim/node/client/stock_network.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

constexpr std::string_view kBurstWord = "together";
constexpr std::uint32_t kBurstRequestsMax = 1000;
constexpr std::uint32_t kBurstReadsMax = 128;  // the limit for one transaction
constexpr std::uint32_t kBurstKeyBytesMax = 1000;

KvOperation read_only_txn(const BurstLine& line, std::uint32_t request) {
  KvOperation txn;
  txn.kind = OperationKind::txn;
  for (std::uint32_t i = 0; i < line.reads; ++i) {
    KvOperation get;
    get.key = "k" + std::to_string((request + i) % line.reads);
    get.is_serializable = line.is_stale;
    // Only the first key may exist.
    if (i > 0) get.key.resize(std::max<std::size_t>(get.key.size(), line.key_bytes), '-');
    txn.success.push_back(std::move(get));
  }
  return txn;
}

}  // namespace

std::string to_text(const BurstLine& line) {
  return base::format("{} {} {} {}{}", kBurstWord, line.requests, line.reads, line.key_bytes, line.is_stale ? " stale" : "");
}

base::Result<std::optional<BurstLine>> parse_burst_line(const Operation& line) {
  const std::vector<std::string_view> words = base::split_nonempty(line.what, ' ');
  if (words.empty() || words[0] != kBurstWord) return std::optional<BurstLine>();
  const bool is_stale = words.back() == "stale";
  const bool has_all_words = words.size() == (is_stale ? 5 : 4);
  const auto number = [&](std::size_t place) { return has_all_words ? base::parse_number<std::uint32_t>(words[place]) : std::nullopt; };
  const std::optional<std::uint32_t> requests = number(1);
  const std::optional<std::uint32_t> reads = number(2);
  const std::optional<std::uint32_t> key_bytes = number(3);
  if (!requests || !reads || !key_bytes || *requests > kBurstRequestsMax || *reads > kBurstReadsMax || *key_bytes > kBurstKeyBytesMax) {
    return base::fail(
        base::Code::invalid,
        "`" + line.what + "` is invalid: expected `together REQUESTS READS BYTES [stale]`, with at most 1000, 128 and 1000 respectively");
  }
  return BurstLine{line.number, line.at, *requests, *reads, *key_bytes, is_stale};
}

void draw_bursts(io::sim::Decisions& decisions, Plan& plan) {
  constexpr std::uint32_t kHalfOfThem = 500'000;
  if (!plan.is_focused && !decisions.happens("plan-together", {}, kHalfOfThem)) return;
  const std::uint64_t count = 1 + decisions.below("plan-together-lines", {}, 2);
  std::vector<Operation> lines;
  for (std::uint64_t i = 0; i < count; ++i) {
    BurstLine line;
    line.at = decisions.between("plan-together-at", {i}, std::chrono::milliseconds(500), plan.faults_until);
    line.requests = 30 + static_cast<std::uint32_t>(decisions.below("plan-together-requests", {i}, 50));
    line.reads = 1 + static_cast<std::uint32_t>(decisions.below("plan-together-reads", {i}, kBurstReadsMax));
    line.key_bytes = 20 + static_cast<std::uint32_t>(decisions.below("plan-together-key", {i}, 180));
    // The server parks calls when many arrive in one read and the first ones use up the turn.
    if (i == 1 && plan.sizes.count("parked_calls") > 0) line = {0, line.at, 4 * line.requests, 1 + line.reads % 8, 1, true};
    lines.push_back({plan.clients, static_cast<std::uint32_t>(i), line.at, to_text(line)});
  }
  std::sort(lines.begin(), lines.end(),
            [](const Operation& a, const Operation& b) { return a.at != b.at ? a.at < b.at : a.number < b.number; });
  plan.operations.insert(plan.operations.end(), lines.begin(), lines.end());
  ++plan.clients;
}

// --- the client ---------------------------------------------------------------------------------------

BurstClient::BurstClient(const io::World& world, const ClientSetting& setting, std::vector<BurstLine> lines, KvOracle& oracle)
    : world_(world), setting_(setting), oracle_(oracle) {
  std::stable_sort(lines.begin(), lines.end(), [](const BurstLine& a, const BurstLine& b) { return a.at < b.at; });
  lines_.assign(lines.begin(), lines.end());
}

BurstClient::~BurstClient() = default;

void BurstClient::on_timer() {
  while (!lines_.empty() && base::Instant(lines_.front().at) <= world_.clock.now()) {
    begin(lines_.front());
    lines_.pop_front();
  }
  if (!lines_.empty()) world_.clock.arm(timer_, base::Instant(lines_.front().at));
}

void BurstClient::begin(const BurstLine& line) {
  const std::uint64_t server = io::below(world_.random.draw("together-server", {line.number}), setting_.servers.size());
  Batch& batch = batches_.emplace_back();
  batch.member = static_cast<std::uint32_t>(server);
  batch.progressed_at = world_.clock.now();
  batch.channel = std::make_unique<rpc::Channel>(world_, setting_.servers[server], channel_options_of(setting_.library), nullptr);
  rpc::CallOptions options;
  options.is_packed = setting_.speaks_gzip;
  options.deadline = world_.clock.now() + setting_.request_timeout;
  for (std::uint32_t i = 0; i < line.requests; ++i) {
    Request request = oracle_.send(setting_.client, line.number * kBurstRequestsMax + i, read_only_txn(line, i));
    Call& call = batch.calls.emplace_back(*this, batch, std::move(request));
    ++batch.open;
    batch.channel->unary(call.request().wire.path, call.request().wire.bytes, options, call);
  }
}

void BurstClient::Call::on_message(std::string_view message) {
  ASSERT(!has_answer_);
  has_answer_ = true;
  owner_.oracle_.on_answer(request_, message);
}

void BurstClient::Call::on_status(const rpc::Status& status) {
  if (!has_answer_) owner_.oracle_.on_error(request_, status);
  const base::Instant now = owner_.world_.clock.now();
  const base::Duration waited = now - std::exchange(batch_.progressed_at, now);
  owner_.setting_.waits().report({.member = batch_.member, .what = "the next response of a burst", .waited = waited});
  --batch_.open;
  owner_.world_.loop.at_end_of_turn(owner_.hook_);
}

void BurstClient::on_end_of_turn() {
  batches_.remove_if([](const Batch& batch) { return batch.open == 0; });
}

// --- all burst clients --------------------------------------------------------------------------------

base::Result<bool> BurstClients::take(const Operation& line) {
  base::Result<std::optional<BurstLine>> parsed = parse_burst_line(line);
  if (!parsed) return base::fail(parsed.error());
  if (!*parsed) return false;
  requests_ += (*parsed)->requests;
  lines_.add(line.client, **parsed);
  return true;
}

std::unique_ptr<io::sim::Program> BurstClients::start(io::sim::Node& node, ClientSetting setting) {
  const std::uint32_t client = setting.client;
  return std::make_unique<StockProgram<BurstClient>>(node, setting.library, setting, lines_.of(client), oracle_);
}

void BurstClients::add_counts(std::map<std::string, std::uint64_t>& counts) const {
  if (lines_.has_any()) counts["together"] = requests_;
}

}  // namespace sim::etcd
