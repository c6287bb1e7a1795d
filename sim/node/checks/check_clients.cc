#include "sim/node/checks/check_clients.h"

#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

#include "core/api/maintenance.pb.h"
#include "core/node/parse.h"

namespace sim::inline lockstep_internal {

// Sends one request at a time, each at its scheduled time or when the previous one has finished.
class CheckClients::Client final {
 public:
  Client(const io::World& world, ClientSetting setting, CheckClients& kind)
      : world_(world),
        kind_(kind),
        lines_(kind.lines_.of(setting.client).begin(), kind.lines_.of(setting.client).end()),
        caller_(world,
                {std::move(setting.servers), kind.plan_.faults_until, std::move(setting.broken), "version-server", "version-next-server"},
                setting.request_timeout, setting.waits()) {}
  void start() { schedule_next_line(); }

 private:
  void schedule_next_line() {
    if (!lines_.empty()) world_.clock.arm(timer_, std::max(base::Instant(lines_.front().at), world_.clock.now()));
  }

  void on_timer() {
    const std::string line = std::move(lines_.front().what);
    lines_.pop_front();
    if (line != kLookLine) return kind_.send_own_request(caller_, line, [this] { schedule_next_line(); });
    caller_.go_elsewhere();  // so that every member gets checked
    caller_.ask("/etcdserverpb.Maintenance/Status", {}, [this](const rpc::Status& status, std::string_view answer) {
      etcdserverpb::StatusResponse response;
      if (status.code == rpc::StatusCode::ok && node::parse(response, answer)) {
        ++kind_.look_count_;
        kind_.on_status(response);
        kind_.statuses_.on_status(caller_.server(), response);
      }
      schedule_next_line();
    });
  }

  const io::World& world_;
  CheckClients& kind_;
  std::deque<Operation> lines_;
  Caller caller_;
  io::Timer timer_{[this] { on_timer(); }};
};

CheckClients::CheckClients(const Plan& plan, const AlarmLog& alarms, StatusOracle::RevisionAt revision_at, const Roster& roster,
                           Findings& findings)
    : plan_(plan), corruption_(plan, roster, findings), statuses_(alarms, std::move(revision_at), roster, findings), lines_(plan.clients) {}

base::Result<bool> CheckClients::take(const Operation& line) {
  base::Result<bool> is_ours = line.what == kLookLine ? base::Result<bool>(true) : is_own(line.what);
  if (is_ours && *is_ours) lines_.add(line.client, line);
  return is_ours;
}

std::unique_ptr<io::sim::Program> CheckClients::start(io::sim::Node& node, ClientSetting setting) {
  return std::make_unique<ClientProgram<Client>>(node, std::move(setting), *this);
}

void CheckClients::on_committed(const base::Entry& entry, base::Duration now) {
  corruption_.on_committed(entry, now);
  statuses_.on_committed(entry);
}

void CheckClients::add_counts(std::map<std::string, std::uint64_t>& counts) const {
  if (!has_any()) return;
  counts["checks_alarms"] = corruption_.count();
  counts["checks_ms_until_alarms"] = static_cast<std::uint64_t>(corruption_.until_alarms() / std::chrono::milliseconds(1));
  counts["checks_statuses"] = look_count_;
}

void draw_looks(io::sim::Decisions& decisions, Plan& plan) {
  constexpr std::uint32_t kHalfOfThem = 500'000;
  constexpr std::uint64_t kLooksMin = 20;
  constexpr std::uint64_t kLooksMore = 60;
  if (!plan.is_focused && !decisions.happens("plan-looks", {}, kHalfOfThem)) return;
  std::vector<Operation> lines;
  const std::uint64_t count = kLooksMin + decisions.below("plan-looks-count", {}, kLooksMore);
  for (std::uint64_t i = 0; i < count; ++i) {
    const base::Duration at = decisions.between("plan-looks-at", {i}, std::chrono::milliseconds(500), plan.faults_until);
    lines.push_back({plan.clients, static_cast<std::uint32_t>(i), at, std::string(kLookLine)});
  }
  append_client(std::move(lines), plan);
}

}  // namespace sim
