#include "apps/lockstep/replay/lone_start.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "core/base/assert.h"
#include "core/base/url.h"
#include "core/etcd/server/server.h"
#include "io/sim/simulation.h"
#include "sim/report/recorder.h"

namespace lockstep {
namespace {

constexpr std::uint64_t kStartSeed = 1;
constexpr std::uint32_t kLane = 0;
// This duration is in simulated time. Election, lease and background timers have all fired by then.
constexpr base::Duration kObservationTime = std::chrono::seconds(10);
// A member scrubs its whole store continuously, one MiB at a time (sqlite/scrub.h).
constexpr base::Duration kPerMebibyte = std::chrono::milliseconds(300);
// Generous, because a slow disk or a long WAL is not a failure.
constexpr base::Duration kLoneStartTimeout = std::chrono::hours(100);

std::uint16_t port_of(const std::vector<std::string>& urls) {
  const base::Result<base::Url> url = urls.empty() ? base::Result<base::Url>(base::Url()) : base::parse_url(urls[0]);
  return url ? url->port : std::uint16_t{0};
}

std::string name_of(const ReplayFacts& facts) {
  const auto found = facts.state.names.find(facts.log.member);
  return found == facts.state.names.end() ? "default" : found->second;
}

etcd::ServerConfig config_of(const ReplayFacts& facts, LogEnd end) {
  etcd::ServerConfig config;
  config.name = name_of(facts);
  if (!facts.state.client_urls.empty()) config.advertise_client_urls = facts.state.client_urls;
  const auto self =
      std::find_if(facts.log.group.begin(), facts.log.group.end(), [&](const GroupFact& one) { return one.id == facts.log.member; });
  const std::uint16_t peer_port = self == facts.log.group.end() ? std::uint16_t{0} : port_of(self->peer_urls);
  const std::uint16_t client_port = port_of(facts.state.client_urls);
  config.listen_peer = {{"127.0.0.1", peer_port}};
  config.listen_client = {{"127.0.0.1", client_port == peer_port ? std::uint16_t{0} : client_port}};
  config.force_new_cluster = end == LogEnd::as_committed;
  config.max_learners = std::max<std::uint64_t>(config.max_learners, facts.log.group.size());
  config.reports_damage = false;  // there are no peers to notify
  return config;
}

std::string group_text(const ReplayFacts& facts) {
  std::string out;
  for (const GroupFact& one : facts.log.group) {
    const auto name = facts.state.names.find(one.id);
    out += (out.empty() ? "" : " ") + (name == facts.state.names.end() ? one.id : name->second) + (one.is_learner ? " (learner)" : "");
  }
  return "{" + out + "}";
}

class LoneStart final : private io::sim::ProgramFactory, private io::sim::ObserverListener, private node::ServerListener {
 public:
  LoneStart(const std::vector<io::sim::StoredFile>& files, const ReplayFacts& facts, LogEnd end, const runs::Attempt& attempt)
      : facts_(facts), config_(config_of(facts, end)), attempt_(attempt), sim_(kStartSeed), node_(sim_.add_node(config_.name)) {
    recorder_ = std::make_unique<sim::Recorder>(sim_, nullptr);
    node_.fill_disk(files);
    node_.observation().listener = this;
    node_.observation().keeps_log = true;
    recorder_->add_machine(node_, true);
    for (const io::sim::StoredFile& file : files) {
      if (file.bytes) observation_time_ += static_cast<std::int64_t>(file.bytes->size() >> 20U) * kPerMebibyte;
    }
    node_.run(*this);
  }

  Start run() {
    bool is_over = false;
    while (!is_over && may_continue() && sim_.step(until_)) {
      recorder_->on_turn_end();
      is_over = failed_.has_value();
    }
    return result();
  }

 private:
  class Running final : public io::sim::Program {
   public:
    Running(const io::World& world, const etcd::ServerConfig& config, node::ServerListener& listener) : server_(world, config, listener) {
      server_.start();
    }

   private:
    etcd::Server server_;
  };

  std::unique_ptr<io::sim::Program> start(io::sim::Node& node) override {
    recorder_->on_process(kLane, sim::StoryKind::started, std::to_string(node.incarnation()));
    node::ServerListener& listener = *this;
    return std::make_unique<Running>(node.world(), config_, listener);
  }

  void on_event(std::string_view /*node*/, io::sim::VirtualTime /*at*/, const io::Event& event) override {
    recorder_->on_event(kLane, event);
    if (!std::holds_alternative<io::Recovered>(event)) return;
    recorder_->on_process(kLane, sim::StoryKind::group, group_text(facts_));
    extend_observation();
  }
  void on_ready() override {
    end_ = StartEnd::serves;
    recorder_->on_process(kLane, sim::StoryKind::ready);
    extend_observation();
  }
  void on_failed(const base::Error& error) override { fail(StartEnd::refuses, error); }
  void on_removed(const base::Error& error) override { fail(StartEnd::removed, error); }

  void fail(StartEnd end, const base::Error& error) {
    end_ = end;
    failed_ = error.detail;
    recorder_->on_process(kLane, sim::StoryKind::stopped, error.detail);
  }
  // Restarts the observation period.
  void extend_observation() { until_ = sim_.now() + observation_time_; }

  bool may_continue() {
    const std::uint64_t turns = sim_.turns().count();
    if (attempt_.turns_max > 0 && turns >= attempt_.turns_max) {
      is_cut_short_ = true;
      return false;
    }
    if (attempt_.turn_begun != nullptr) *attempt_.turn_begun = turns + 1;
    return true;
  }

  Start result() {
    Start out;
    out.end = attempt_.died ? StartEnd::crashes : is_cut_short_ && !failed_ ? StartEnd::unfinished : end_;
    out.why = attempt_.died ? attempt_.died->message : failed_.value_or("");
    out.turns = sim_.turns().count();
    out.simulated = sim_.now().since_start();
    out.digest = sim_.digest();
    for (const io::sim::LogLine& line : node_.observation().log) {
      out.log.push_back(std::to_string(line.at.since_start().count()) + " " + node_.name() + " " + line.text);
    }
    out.machine = sim::standing_of(node_, sim_.now());
    const bool is_to_blame = out.end == StartEnd::refuses || out.end == StartEnd::crashes;
    out.story = recorder_->take(sim::Verdict(), sim::Subject{{}, is_to_blame ? node_.name() : std::string(), {}});
    return out;
  }

  const ReplayFacts& facts_;
  const etcd::ServerConfig config_;
  const runs::Attempt& attempt_;
  StartEnd end_ = StartEnd::waits;
  std::optional<std::string> failed_;
  bool is_cut_short_ = false;
  base::Duration observation_time_ = kObservationTime;
  io::sim::VirtualTime until_{kLoneStartTimeout};
  std::unique_ptr<sim::Recorder> recorder_;  // must outlive the simulation, whose network it observes
  io::sim::Simulation sim_;
  io::sim::Node& node_;
};

}  // namespace

std::string_view to_text(StartEnd end) {
  switch (end) {
    case StartEnd::serves: return "serves";
    case StartEnd::waits: return "waits";
    case StartEnd::refuses: return "refuses";
    case StartEnd::removed: return "removed";
    case StartEnd::crashes: return "crashes";
    case StartEnd::unfinished: return "unfinished";
  }
  ASSERT(false && "an end outside the enumeration");
  return {};
}

Start start_alone(const std::vector<io::sim::StoredFile>& files, const ReplayFacts& facts, LogEnd end, const runs::Attempt& attempt) {
  return LoneStart(files, facts, end, attempt).run();
}

}  // namespace lockstep
