#include "core/node/request/quota.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/api/maintenance.pb.h"
#include "core/base/mark.h"
#include "core/node/command.h"
#include "core/node/level_list.h"
#include "core/node/state/store_size.h"
#include "io/work_list.h"

namespace node::inline lockstep_internal {

namespace {

constexpr std::int64_t kRecommendedMax = std::int64_t{8} << 30U;

// The store's final size is unknown while compacted revisions are being removed. Until then it may exceed the quota by this much.
std::int64_t leeway_of(std::int64_t quota) { return quota / 8; }

constexpr std::uint64_t kOwnMemory = 160U << 20U;  // the memory that a member under load needs without its keys

std::uint64_t memory_beside_keys(std::uint64_t limit) { return std::clamp(kOwnMemory, limit / 4, limit / 4 * 3); }

}  // namespace

std::uint64_t spare_memory_bytes(const Config& config) {
  return std::max(memory_beside_keys(config.memory_limit_bytes), kOwnMemory) - kOwnMemory;
}

Quota::Quota(Context& context) : context_(context) { choose_quota(); }

// The default quota is not enforced on a store that already exceeds it after an upgrade or a snapshot, so that writes keep working. A
// member with an active alarm had a quota before, and keeps it after a restart.
void Quota::choose_quota() {
  const io::World& world = context_.world;
  const std::int64_t used = store_size_in_use(context_.machine.backend());
  generation_ = context_.machine.generation();
  checked_size_ = used;
  const bool is_default = context_.config.quota_backend_bytes == 0;
  bytes_ = is_default ? context_.tuning.quota_bytes_default : context_.config.quota_backend_bytes;
  const io::LogField in_force{"quota-size-bytes", bytes_};
  if (bytes_ < 0) {
    world.observer.log(io::Level::info, "disabled backend quota", {in_force});
  } else if (is_default && used >= bytes_ && !is_alarm_active()) {
    bytes_ = -1;
    world.observer.log(io::Level::warn,
                       "the store is already larger than the default quota, so no quota is enforced; set --quota-backend-bytes",
                       {in_force, {"size-in-use-bytes", used}});
  } else {
    if (bytes_ > kRecommendedMax) {
      world.observer.log(io::Level::warn, "quota exceeds the maximum value", {in_force, {"quota-maximum-size-bytes", kRecommendedMax}});
    }
    world.observer.log(io::Level::info, "enabled backend quota", {in_force});
  }

  const bool was_limited = context_.machine.members().level() >= Level::release_0_5 && has_key_reserve();
  limits_keys_ = context_.machine.key_memory_bytes() < key_memory_max() || was_limited || is_alarm_active();
  if (!limits_keys_) {
    world.observer.log(io::Level::warn,
                       "the keys already need more than their share of the memory, so they are not limited; raise --memory-limit");
  }
}

void Quota::on_group() {
  if (generation_ != context_.machine.generation()) choose_quota();
}

std::uint64_t Quota::key_memory_max() const {
  constexpr std::uint64_t kKeyMemoryMin = 8U << 20U;  // a smaller limit is meant for clients alone
  const std::uint64_t limit = context_.config.memory_limit_bytes;
  if (limit == 0 || !context_.tuning.limits_key_memory) return INT64_MAX;
  return std::max(limit - memory_beside_keys(limit), kKeyMemoryMin);
}

bool Quota::has_key_reserve() const { return context_.machine.key_memory_bytes() < key_memory_max() + key_memory_max() / 8; }

bool Quota::has_reserve() const {
  if (limits_keys_ && !has_key_reserve()) return false;
  const sqlite::Backend& backend = context_.machine.backend();
  return bytes_ < 0 || store_size_in_use(backend) + static_cast<std::int64_t>(backend.unmaterialised_bytes()) - leeway_of(bytes_) < bytes_;
}

Room Quota::room_for(std::uint64_t bytes) {
  if (!context_.machine.backend().has_room_for(context_.growing_bytes + bytes)) return Room::none;
  if (has_room_for(std::max<std::uint64_t>(bytes, 1))) return Room::enough;
  return has_reserve() ? Room::reserve : Room::none;
}

// Such a store refuses new data as a full disk does: without an alarm, which would outlast its cause.
bool Quota::is_full_for_a_while() const {
  if (bytes_ < 0 || !has_key_memory()) return false;
  const auto expiring = static_cast<std::int64_t>(context_.machine.expiring_bytes());
  const sqlite::Backend& backend = context_.machine.backend();
  const std::int64_t used = store_size_in_use(backend) + static_cast<std::int64_t>(backend.unmaterialised_bytes());
  return expiring > leeway_of(bytes_) && used - expiring < bytes_ - leeway_of(bytes_);
}

// The delay lets the store write its batch.
void Quota::check_size_soon() {
  if (!timer_.is_armed()) context_.world.clock.arm(timer_, context_.world.clock.now() + std::chrono::milliseconds(250));
}

// An operator may disarm the alarm while the store is still shrinking, so only growth raises it again.
void Quota::on_timer() {
  if (context_.is_stopped || context_.is_stopping) return;
  const std::int64_t used = store_size_in_use(context_.machine.backend());
  const bool has_grown = used > std::exchange(checked_size_, used);
  if (has_grown && ((bytes_ >= 0 && used >= bytes_) || !has_key_memory())) begin_alarm();
  if (context_.machine.backend().unmaterialised_bytes() > 0) check_size_soon();
}

bool Quota::has_room_for(std::uint64_t cost) {
  const std::int64_t quota = bytes();
  if (cost > 0 && !has_key_memory()) return false;
  if (quota < 0 || cost == 0) return true;
  const sqlite::Backend& backend = context_.machine.backend();
  const std::int64_t used = store_size_in_use(backend) + static_cast<std::int64_t>(backend.unmaterialised_bytes() + cost);
  return used < quota || (used - leeway_of(quota) < quota && context_.machine.is_removing());
}

bool Quota::is_alarm_active() const {
  return context_.machine.alarms().all().contains({etcdserverpb::NOSPACE, context_.replica.identity().member});
}

bool Quota::raise_alarm(QuotaWait& wait) {
  if (!begin_alarm()) return false;
  waiting_.push_back(wait);
  return true;
}

bool Quota::begin_alarm() {
  if (is_alarm_active() || (!alarm_.is_pending() && is_full_for_a_while())) return false;
  if (!alarm_.is_pending()) {
    if (!propose_alarm()) return false;
    context_.world.observer.log(io::Level::warn, "message exceeded backend quota; raising alarm", {{"quota-size-bytes", bytes_}});
  }
  return true;
}

bool Quota::propose_alarm() {
  etcdserverpb::AlarmRequest request;
  request.set_action(etcdserverpb::AlarmRequest::ACTIVATE);
  request.set_alarm(etcdserverpb::NOSPACE);
  request.set_memberid(context_.replica.identity().member.value());
  return alarm_.propose_in_term(encode_command(kAlarmCommand, request)).has_value();
}

void Quota::log_alarm() const {
  if (!has_key_memory()) {
    const std::string help = std::string(context_.tuning.how_to_free_space) + ", or raise --memory-limit; then lockstep alarm disarm";
    context_.world.observer.log(
        io::Level::warn,
        "the keys have reached their share of the memory limit: the NOSPACE alarm is active and the cluster rejects new data",
        {{"key-memory-bytes", static_cast<std::int64_t>(context_.machine.key_memory_bytes())}, {"what-helps", help}});
    return;
  }
  const std::int64_t used = store_size_in_use(context_.machine.backend());
  const std::string help = std::string(context_.tuning.how_to_free_space) + ", then lockstep alarm disarm; or raise --quota-backend-bytes";
  context_.world.observer.log(io::Level::warn,
                              "the store has reached its quota: the NOSPACE alarm is active and the cluster rejects new data",
                              {{"quota-size-bytes", bytes_}, {"size-in-use-bytes", used}, {"what-helps", help}});
}

// If the alarm is lost, the next refused write or the next check of the size tries again.
void Quota::on_alarm_ended(const Reconciler::Result& result) {
  if (result) {
    log_alarm();
  } else {
    // The waiting writes still find no space, and their clients expect the alarm with their errors.
    if (result.error().code == base::Code::not_leader && !waiting_.is_empty() && propose_alarm()) return;
    if (result.error().code == base::Code::outcome_unknown) context_.world.observer.reached(base::Mark::quota_alarm_timed_out);
    checked_size_ = 0;
  }
  hook_.cancel();
  on_end_of_turn();
}

// Notifies as many waiting writes as the turn's budget allows.
void Quota::on_end_of_turn() {
  while (!waiting_.is_empty()) {
    context_.loop.budget().pay(io::Work::slice);
    waiting_.pop_front().on_alarm_settled();
    if (!waiting_.is_empty() && context_.loop.budget().is_spent()) return context_.loop.on_next_turn(hook_);
  }
}

}  // namespace node
