#include "sim/etcd/kv/slow_reads.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "sim/plan/swarm.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

constexpr std::uint32_t kSlowReadsPerMillion = 100'000;
constexpr std::uint32_t kSlowReaders = 4;
constexpr base::Duration kSlowReadsBegin = std::chrono::seconds(1);
constexpr std::array kSlowReads = {
    "get k * serializable",
    "stream k * serializable",
    "txn [ ] [ get k * serializable ; get k * serializable ] [ ]",
    "hash",
};

void add_periodic_client(base::Duration interval, const std::function<std::string(std::uint32_t)>& request, const WorkloadTimes& times,
                         Plan& plan) {
  const std::uint32_t client = plan.clients++;
  std::uint32_t number = 0;
  for (base::Duration at = kSlowReadsBegin; at < plan.faults_until; at += interval, ++number) {
    plan.operations.push_back({client, number, at, request(number)});
  }
  // Like every client, it must get a response after the faults.
  plan.operations.push_back({client, number, times.last, "get k0"});
}

void stretch_reads(io::sim::Decisions& decisions, Plan& plan) {
  plan.rates["node.late_work"] = 200'000 + decisions.below("plan-slow-reads-rate", {}, 400'000);
  for (const char* const size : {"range_slice_keys", "range_slice_rows", "slice_steps_max"}) plan.sizes[size] = 1;
}

// Clients leave a member that is down. They stay with one that only its peers cannot reach, and it needs a snapshot afterwards.
void cause_snapshots(io::sim::Decisions& decisions, const WorkloadTimes& times, Plan& plan) {
  constexpr base::Duration kIsolation = std::chrono::seconds(2);
  constexpr base::Duration kIsolationInterval = std::chrono::seconds(3);
  const auto cap = [&plan](const char* size, std::uint64_t most) { plan.sizes.at(size) = std::min(plan.sizes.at(size), most); };
  cap("kept_entries_max", 20);
  cap("catch_up_entries", 5);
  cap("truncate_step_entries", 5);
  cap("store_checkpoint_delay_ns", 100'000'000);
  // A client that gives up cancels its read.
  plan.sizes.at("client_timeout_ns") = 3'000'000'000;

  const auto write = [](std::uint32_t number) { return "put k" + std::to_string(number % 8) + " 10"; };
  add_periodic_client(std::chrono::milliseconds(40), write, times, plan);

  std::uint32_t id = 5000;  // no other faults have these numbers
  for (base::Duration at = kSlowReadsBegin; at + kIsolation < plan.faults_until; at += kIsolationInterval, ++id) {
    const auto member = static_cast<std::uint32_t>(decisions.below("plan-slow-reads-isolated", {id}, plan.members));
    plan.actions.push_back({.id = id, .kind = ActionKind::partition, .at = at, .lasting = kIsolation, .member = member});
  }
  sort_by_time(plan.actions);
}

}  // namespace

void draw_slow_reads(io::sim::Decisions& decisions, const WorkloadTimes& times, Plan& plan) {
  if (times.periods.empty() || !decisions.happens("plan-slow-reads", {}, kSlowReadsPerMillion)) return;
  stretch_reads(decisions, plan);
  for (std::uint32_t reader = 0; reader < kSlowReaders; ++reader) {
    const auto read = [&](std::uint32_t number) {
      return std::string(kSlowReads.at(decisions.below("plan-slow-read", {reader, number}, kSlowReads.size())));
    };
    add_periodic_client(std::chrono::milliseconds(200), read, times, plan);
  }
  if (voters_of(plan) >= 3) cause_snapshots(decisions, times, plan);
}

}  // namespace sim::etcd
