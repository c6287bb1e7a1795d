#include "core/etcd/lease/lease_list.h"

#include <algorithm>
#include <functional>
#include <limits>

#include "core/base/assert.h"
#include "core/base/proto_wire.h"
#include "core/etcd/errors.h"
#include "core/etcd/work.h"

namespace etcd::inline lockstep_internal {

namespace {
constexpr std::uint32_t kListedLease = 2;    // etcdserverpb.LeaseLeasesResponse
constexpr std::uint32_t kListedLeaseId = 1;  // etcdserverpb.LeaseStatus
}  // namespace

void LeaseList::start(rpc::UnaryCall& call) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  if (const Refusal refused = identify_caller()) return finish().fail(to_status(*refused));
  call.on_cancel(*this);
  context_.lessor.follow(*this);
  begin();
  slices_.begin(*this);
}

Refusal LeaseList::identify_caller() {
  std::expected<node::Credential, ErrorId> asker = context_.context.callers.identify(*call_);
  if (!asker) return asker.error();
  if (context_.context.callers.access_of(*asker).as_admin()) asker_ = std::move(*asker);
  users_revision_ = context_.context.machine.users().revision();
  return {};
}

void LeaseList::begin() {
  next_ = LeaseId{std::numeric_limits<std::int64_t>::min()};
  newer_.clear();
  heap_.clear();
  heap_.reserve(context_.context.machine.leases().all().size());
  parts_.assign(1, {});
  append_header(parts_.front(), context_.context.machine.header());
}

void LeaseList::on_lease_came(LeaseId id) {
  if (next_ && id >= *next_) newer_.insert(id);
}

void LeaseList::on_lease_went(LeaseId id, base::Instant due) {
  if (next_ && id >= *next_ && newer_.erase(id) == 0) collect({due, id});
}

void LeaseList::run_slice() {
  io::Slice slice = io::Slice::beside_others(context_.context.loop.budget(), context_.context.config.tuning.walk_step_items);
  if (next_) collect_some(slice);
  Refusal refused = refused_;
  if (!refused && asker_ && users_revision_ != context_.context.machine.users().revision()) refused = ErrorId::auth_old_revision;
  if (refused) return finish().fail(to_status(*refused));
  if (!next_) encode_some(slice);
  if (next_ || !heap_.empty()) return slices_.add(*this);
  std::vector<std::string> answer = std::move(parts_);
  finish().respond(std::move(answer));
}

void LeaseList::collect(Due due) {
  heap_.push_back(due);
  std::push_heap(heap_.begin(), heap_.end(), std::greater<>());
}

void LeaseList::collect_some(io::Slice& slice) {
  const std::map<LeaseId, Lease>& all = context_.context.machine.leases().all();
  auto lease = all.lower_bound(*next_);
  for (; lease != all.end() && slice.take(work::kLeaseSeen); ++lease) {
    if (newer_.count(lease->first) > 0) continue;
    if (asker_) refused_ = context_.context.callers.access_of(*asker_).reads_keys_of(lease->first);
    if (refused_) return;
    collect({context_.lessor.due(lease->first, lease->second), lease->first});
  }
  next_ = lease == all.end() ? std::nullopt : std::optional(lease->first);
}

void LeaseList::encode_some(io::Slice& slice) {
  while (!heap_.empty() && slice.take(work::kLeaseSeen)) {
    if (parts_.back().size() >= context_.context.config.tuning.range_part_bytes) parts_.emplace_back();
    std::string status;
    base::wire::append_int64(status, kListedLeaseId, static_cast<std::int64_t>(heap_.front().second));
    base::wire::append_message(parts_.back(), kListedLease, status);
    std::pop_heap(heap_.begin(), heap_.end(), std::greater<>());
    heap_.pop_back();
  }
}

rpc::UnaryCall& LeaseList::finish() {
  LeaseFollower::unlink();
  node::Sliced::unlink();
  next_.reset();
  newer_ = {};
  heap_ = {};
  parts_ = {};
  asker_.reset();
  refused_.reset();
  pool_.give_back(*this);
  return *std::exchange(call_, nullptr);
}

}  // namespace etcd
