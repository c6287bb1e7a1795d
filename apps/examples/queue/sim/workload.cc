#include "apps/examples/queue/sim/workload.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "apps/examples/queue/queue.h"
#include "sim/service/call.h"

namespace jobs {

namespace {

using google::protobuf::Message;
using sim::service::Answer;
using sim::service::call_line;
using std::chrono::milliseconds;
using std::chrono::seconds;

class QueueModel final : public sim::service::Model {
 public:
  bool waits(const Message& request) const override { return dynamic_cast<const TakeRequest*>(&request) != nullptr && ready_count() == 0; }

  Answer write(sim::service::Step& at, const Message& request) override {
    if (const auto* const take_request = dynamic_cast<const TakeRequest*>(&request)) return take(at, *take_request);
    if (const auto* const ack_request = dynamic_cast<const AckRequest*>(&request)) return ack(at, *ack_request);
    jobs_[at.index()].job.set_body(dynamic_cast<const PutRequest&>(request).body());
    PutResponse response;
    response.set_id(at.index());
    return response;
  }

  void on_timer(sim::service::Step& /*at*/, std::string_view /*table*/, std::string_view key) override {
    for (auto& [id, entry] : jobs_) entry.is_taken = entry.is_taken && lockstep::detail::encode(id) != key;
  }

  Answer read(const Message& /*request*/) const override {
    SizeResponse response;
    response.set_ready(ready_count());
    response.set_taken(jobs_.size() - response.ready());
    return response;
  }

  void add_rows(sim::service::Rows& rows) const override {
    for (const auto& [id, entry] : jobs_) {
      rows.add("jobs", id, entry.job);
      if (!entry.is_taken) rows.add("ready", id, std::string());
    }
  }

 private:
  struct Entry {
    Job job;
    bool is_taken = false;
  };

  static bool is_ready(const std::pair<const std::uint64_t, Entry>& job) { return !job.second.is_taken; }
  std::uint64_t ready_count() const { return static_cast<std::uint64_t>(std::count_if(jobs_.begin(), jobs_.end(), is_ready)); }

  Answer take(sim::service::Step& at, const TakeRequest& request) {
    auto& [id, entry] = *std::find_if(jobs_.begin(), jobs_.end(), is_ready);
    entry.is_taken = true;
    entry.job.set_attempts(entry.job.attempts() + 1);
    const std::uint32_t timeout_ms = request.visibility_timeout_ms();
    at.set_timer("taken", lockstep::detail::encode(id), timeout_ms > 0 ? milliseconds(timeout_ms) : seconds(30));
    TakeResponse response;
    response.set_id(id);
    response.set_body(entry.job.body());
    response.set_attempt(entry.job.attempts());
    return response;
  }

  Answer ack(sim::service::Step& at, const AckRequest& request) {
    const auto found = jobs_.find(request.id());
    if (found == jobs_.end()) return lockstep::Code::not_found;
    if (!found->second.is_taken || found->second.job.attempts() != request.attempt()) return lockstep::Code::failed_precondition;
    jobs_.erase(found);
    at.cancel_timer("taken", lockstep::detail::encode(request.id()));
    return AckResponse();
  }

  std::map<std::uint64_t, Entry> jobs_;
};

// A write that changes nothing and wakes no worker.
std::string stray_ack(std::uint64_t attempt) { return call_line("Ack", seconds(4), "id: 0 attempt: " + std::to_string(attempt)); }

// Client 0 only produces and client 1 only works. The others do both.
void draw_traffic(const sim::Plan& plan, sim::Draft& draft, base::Duration until) {
  const std::uint64_t put_percent = 5 + draft.below("put-percent", {}, 60);
  const std::uint64_t padding_max = draft.below("has-large-jobs", {}, 4) == 0 ? 3000 : 1;
  const base::Duration hidden_max = draft.between("hidden-max", {}, milliseconds(20), seconds(4));
  for (std::uint32_t client = 0; client < draft.processes(); ++client) {
    const std::uint64_t count = 20 + draft.below("lines", {client}, 150);
    for (std::uint64_t i = 0; i < count; ++i) {
      const io::sim::Identity who{client, i};
      const bool produces = client == 0 || (client > 1 && draft.below("produces", who, 100) < put_percent);
      const bool waits_briefly = !produces && draft.below("waits-briefly", who, 4) > 0;
      const base::Duration timeout = draft.between("timeout", who, milliseconds(20), waits_briefly ? milliseconds(500) : seconds(6));
      std::optional<std::uint32_t> member;
      if (draft.below("is-direct", who, 5) == 0) member = draft.below("member", who, plan.members);
      const std::string body =
          std::to_string(client) + "-" + std::to_string(i) + std::string(draft.below("padding", who, padding_max), '.');
      const auto hidden_ms = draft.between("hidden", who, milliseconds(1), hidden_max) / milliseconds(1);
      std::string line = call_line("Take", timeout, "visibility_timeout_ms: " + std::to_string(hidden_ms), member);
      if (produces) line = call_line("Put", timeout, "body: \"" + body + "\"", member);
      if (client == 0 && draft.below("produces", who, 100) >= put_percent) line = stray_ack(i);
      if (draft.below("reads", who, 4) == 0) line = call_line("Size", timeout, "", member);
      draft.add(client, draft.between("at", who, milliseconds(300), until), line);
    }
  }
}

// The workers wait at different members, and each gets a job after the faults at the latest. No later put wakes them again.
void draw_last_jobs(const sim::Plan& plan, sim::Draft& draft, base::Duration at) {
  for (std::uint32_t client = 1; client < draft.processes(); ++client) {
    const auto member = draft.below("last-is-direct", {client}, 5) > 0 ? std::optional(client % plan.members) : std::nullopt;
    draft.add(client, at, call_line("Take", seconds(28), "", member));
    draft.add(0, at + milliseconds(1200), call_line("Put", seconds(4), "body: \"last-" + std::to_string(client) + "\""));
  }
  for (std::uint64_t i = 0; i < 150; ++i) draft.add(0, at + milliseconds(1300), stray_ack(1000 + i));  // these truncate the log
}

void draw(const sim::Plan& plan, sim::Draft& draft) {
  const base::Duration paused_at = plan.faults_until - sim::service::kLastPause;
  const auto is_last_pause = [&](const sim::Action& action) { return action.at == paused_at; };
  const bool ends_in_faults = std::any_of(plan.actions.begin(), plan.actions.end(), is_last_pause);
  const base::Duration last_at = ends_in_faults ? paused_at - seconds(1) : plan.faults_until;
  draw_traffic(plan, draft, ends_in_faults ? last_at - seconds(2) : last_at);
  if (ends_in_faults || draft.below("has-last-jobs", {}, 2) == 0) draw_last_jobs(plan, draft, last_at);
  for (std::uint32_t client = 0; client < draft.processes(); ++client) {
    const base::Duration at = plan.faults_until + draft.between("last-at", {client}, seconds(2), seconds(8));
    draft.add(client, at, stray_ack(2000 + client));
    draft.add(client, at, call_line("Size", seconds(4), ""));
  }
  if (draft.below("disturbs-clients", {}, 3) == 0) draft.disturb_processes();
}

// Most workers acknowledge at once, some around the end of the visibility timeout, and some never.
std::optional<sim::service::FollowUp> acknowledge(const Message& request, const Message& response, std::uint64_t random) {
  const auto* const job = dynamic_cast<const TakeResponse*>(&response);
  if (job == nullptr || random % 8 == 0) return std::nullopt;
  const std::uint64_t hidden_ms = dynamic_cast<const TakeRequest&>(request).visibility_timeout_ms();
  const std::uint64_t delay_ms = random % 8 == 1 ? hidden_ms * (90 + (random >> 8U) % 20) / 100 : 0;
  const std::string ack = "id: " + std::to_string(job->id()) + " attempt: " + std::to_string(job->attempt());
  return sim::service::FollowUp{milliseconds(delay_ms), call_line("Ack", seconds(4), ack)};
}

}  // namespace

sim::service::Workload make_workload() {
  return {.name = "jobs",
          .promise = "each write takes effect once, a job has one worker at a time, and a read sees every acknowledged write",
          .make_service = [] { return std::make_unique<Queue>(); },
          .make_model = [] { return std::make_unique<QueueModel>(); },
          .draw = draw,
          .follow_up = acknowledge};
}

}  // namespace jobs
