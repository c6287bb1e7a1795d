#include "sim/etcd/discovery/newcomers.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <string_view>
#include <utility>

#include "core/base/assert.h"
#include "core/base/number.h"
#include "core/base/text.h"
#include "core/etcd/config.h"
#include "core/node/discovery/register_client.h"
#include "core/node/ids.h"
#include "sim/etcd/kv.h"
#include "sim/etcd/requests.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

constexpr std::string_view kJoinWord = "join";
constexpr std::string_view kTurnedAway = "discovery: cluster is full";

// One process, from its start until it is killed.
class Newcomer final : public Process, private node::FoundClusterListener {
 public:
  Newcomer(Machine& machine, FoundClusters& clusters) : machine_(machine), clusters_(clusters), kv_(machine) {
    self_.name = "p" + std::to_string(machine.number());
    self_.initial_advertise_peer_urls = {"http://" + self_.name + ":2380"};
  }

  void begin(const Job& job) override {
    const std::optional<JoinJob> join = parse_join(job.what);
    ASSERT(join.has_value());
    job_ = *join;
    write_size();
  }

 private:
  // Writes the cluster size, as an operator would. Every process repeats this write with the same value.
  void write_size() {
    kv_.put(put_request(node::register_size_key(token()), std::to_string(job_.size)), [this](const auto& answer) {
      if (answer.is_done()) return find();
      machine_.after(std::chrono::milliseconds(100), [this] { write_size(); });
    });
  }

  void find() {
    node::RegisterConfig config;
    config.token = token();
    config.endpoints = machine_.servers();
    // Processes start with different endpoints. In the recovery phase they start with the server that accepted the size. Otherwise the
    // timeouts at a server that stays broken would add up over the tokens.
    const std::uint64_t first = machine_.is_calm() ? kv_.server() : (machine_.number() + job_.token) % config.endpoints.size();
    std::rotate(config.endpoints.begin(), config.endpoints.begin() + static_cast<std::ptrdiff_t>(first), config.endpoints.end());
    config.request_timeout = machine_.patience();
    config.longest_rest = std::chrono::seconds(2);
    // Some processes send a user name and password, which a discovery cluster without users does not need.
    if (job_.token % 2 == 1) config.user = config.password = self_.name;
    const std::string key = node::register_member_key(token(), node::member_id(self_.initial_advertise_peer_urls, token()));
    const std::string text = node::registered_text(self_.name, self_.initial_advertise_peer_urls);
    machine_.oracle().expect_write(put_request(key, text).SerializeAsString());
    finder_ = std::make_unique<node::RegisterClient>(machine_.world(), std::move(config));
    node::FoundClusterListener& listener = *this;
    finder_->find(self_, listener);
  }

  void on_cluster_found(base::Result<node::FoundCluster> found) override {
    if (found) {
      fail_on_problem(clusters_.on_found(job_, self_.name, found->members));
    } else if (found.error().detail.starts_with(kTurnedAway)) {
      fail_on_problem(clusters_.on_turned_away(job_, self_.name));
    } else {
      machine_.fail("discovery failed with an unexpected error (" + found.error().detail + ")");
    }
    machine_.end_job();
  }
  void fail_on_problem(std::string wrong) {
    if (!wrong.empty()) machine_.fail(std::move(wrong));
  }

  std::string token() const { return "t" + std::to_string(job_.token); }

  Machine& machine_;
  FoundClusters& clusters_;
  Kv kv_;
  ::etcd::ServerConfig self_;
  JoinJob job_;
  std::unique_ptr<node::RegisterClient> finder_;
};

class Newcomers final : public Application {
 public:
  std::unique_ptr<Process> start(Machine& machine) override { return std::make_unique<Newcomer>(machine, clusters_); }

 private:
  FoundClusters clusters_;
};

// All processes use the tokens in the same order, so that they cannot deadlock.
void draw_newcomers(Draft& draft) {
  constexpr std::uint32_t kTokens = 20;
  // A process arrives immediately, during the requests of the others, or later, but always before the next token.
  constexpr std::array<base::Duration, 3> kLateness = {std::chrono::milliseconds(0), std::chrono::milliseconds(20),
                                                       std::chrono::milliseconds(2000)};
  const auto processes = 2 + static_cast<std::uint32_t>(draft.below("newcomers", {}, 6));
  draft.set_processes(processes);
  for (std::uint32_t token = 0; token < kTokens; ++token) {
    const auto size = 1 + draft.below("newcomer-size", {token}, std::min(processes, 5U));
    // As many processes as the cluster size, or a few more.
    const auto count = std::min<std::uint64_t>(processes, size + draft.below("newcomer-more", {token}, 3));
    const auto first = draft.below("newcomer-first", {token}, processes);
    // The last token is used in the recovery phase, and the others during the faults.
    const base::Duration at =
        token + 1 < kTokens ? draft.faults_until() * token / kTokens : draft.faults_until() + std::chrono::milliseconds(500);
    for (std::uint64_t i = 0; i < count; ++i) {
      const auto process = static_cast<std::uint32_t>((first + i) % processes);
      const base::Duration late_max = kLateness.at(draft.below("newcomer-is-late", {token, i}, kLateness.size()));
      const base::Duration late = draft.between("newcomer-late", {token, i}, base::Duration(), late_max);
      draft.add(process, at + late, std::string(kJoinWord) + " " + std::to_string(token) + " " + std::to_string(size));
    }
  }
  draft.disturb_processes();
}

}  // namespace

std::optional<JoinJob> parse_join(const std::string& text) {
  const std::vector<std::string_view> words = base::split_nonempty(text, ' ');
  if (words.size() != 3 || words[0] != kJoinWord) return std::nullopt;
  const auto token = base::parse_number<std::uint32_t>(words[1]);
  const auto size = base::parse_number<std::size_t>(words[2]);
  if (!token || !size || *size == 0) return std::nullopt;
  return JoinJob{*token, *size};
}

std::string FoundClusters::on_found(const JoinJob& job, const std::string& name, const std::vector<node::InitialMember>& members) {
  std::vector<std::string> texts;
  texts.reserve(members.size());
  for (const node::InitialMember& one : members) texts.push_back(node::registered_text(one.name, one.peer_urls));
  std::sort(texts.begin(), texts.end());
  Cluster& cluster = clusters_[job.token];
  if (texts.size() != job.size) return "discovery returned a cluster of the wrong size";
  const auto is_self = [&name](const node::InitialMember& one) { return one.name == name; };
  if (std::ranges::none_of(members, is_self)) return "discovery returned a cluster that lacks the new member";
  if (cluster.members.empty()) cluster.members = texts;
  if (cluster.members != texts) return "two members of one cluster discovered different member lists";
  for (const node::InitialMember& one : members) {
    if (cluster.turned_away.count(one.name) > 0) return "the discovered cluster includes a member that was rejected";
  }
  return "";
}

std::string FoundClusters::on_turned_away(const JoinJob& job, const std::string& name) {
  Cluster& cluster = clusters_[job.token];
  cluster.turned_away.insert(name);
  const bool is_member = std::ranges::any_of(cluster.members, [&name](const std::string& text) { return text.starts_with(name + "="); });
  return is_member ? "discovery rejected a member that belongs to the cluster" : "";
}

std::unique_ptr<Scenario> make_discovery() {
  return make_scenario({"discovery",
                        "all members of a new cluster discover the same member list, and a full cluster admits no more members",
                        draw_newcomers, [](Run&) -> std::unique_ptr<Application> { return std::make_unique<Newcomers>(); }});
}

}  // namespace sim::etcd
