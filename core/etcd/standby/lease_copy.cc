#include "core/etcd/standby/lease_copy.h"

#include <algorithm>
#include <utility>

#include "core/api/lease.pb.h"
#include "core/etcd/work.h"
#include "io/work_list.h"

namespace etcd::inline lockstep_internal {

void LeaseCopy::run(bool is_final, Then then) {
  is_final_ = is_final;
  then_ = std::move(then);
  known_ = std::exchange(*listed_, {});
  if (is_final) known_.clear();
  next_ = 0;
  source_.call_raw("/etcdserverpb.Lease/LeaseLeases", etcdserverpb::LeaseLeasesRequest(),
                   [this](const rpc::Status& status, std::string& bytes) {
                     if (status.code != rpc::StatusCode::ok) return on_error_(status);
                     auto sort = [ids = listed_, list = std::move(bytes)]() -> base::Status {
                       etcdserverpb::LeaseLeasesResponse response;
                       if (!node::parse(response, list))
                         return base::fail(base::Code::invalid, "the source sent a malformed list of leases");
                       for (const etcdserverpb::LeaseStatus& lease : response.leases()) ids->push_back(lease.id());
                       std::sort(ids->begin(), ids->end());
                       return {};
                     };
                     session_.work(std::move(sort), [this] { add_next(); });
                   });
}

void LeaseCopy::add_next() {
  if (next_ == listed_->size()) return remove_from(LeaseId{INT64_MIN});
  io::Slice slice = io::Slice::beside_others(session_.context.loop.budget());
  for (; next_ < listed_->size() && open_calls_ < session_.limits().step_items && slice.take(work::kLeaseSeen); ++next_) {
    const std::int64_t id = (*listed_)[next_];
    if (session_.context.machine.leases().find(LeaseId{id}) == nullptr || !std::binary_search(known_.begin(), known_.end(), id))
      read_ttl(id);
  }
  if (open_calls_ == 0) session_.after({}, [this] { add_next(); });
}

void LeaseCopy::read_ttl(std::int64_t id) {
  session_.context.loop.budget().pay(io::Work::call_begun);
  ++open_calls_;
  etcdserverpb::LeaseTimeToLiveRequest request;
  request.set_id(id);
  source_.call<etcdserverpb::LeaseTimeToLiveResponse>("/etcdserverpb.Lease/LeaseTimeToLive", request, [this, id](const auto& response) {
    if (response.grantedttl() > 0) set(id, std::min(response.grantedttl(), kLeaseTtlMax));
    else if (is_final_) return session_.end("the fenced source lists a lease, but does not know its TTL");
    if (--open_calls_ == 0) flush([this] { add_next(); });
  });
}

void LeaseCopy::remove_from(LeaseId first) {
  io::Slice slice = io::Slice::beside_others(session_.context.loop.budget());
  const std::map<LeaseId, Lease>& all = session_.context.machine.leases().all();
  auto lease = all.lower_bound(first);
  for (; lease != all.end() && std::cmp_less(step_.leases_size(), session_.limits().step_items) && slice.take(work::kLeaseSeen); ++lease) {
    const auto id = static_cast<std::int64_t>(lease->first);
    if (std::binary_search(listed_->begin(), listed_->end(), id)) continue;
    if (lease->second.keys.empty()) set(id, 0);
    else if (is_final_) set(id, kLeaseTtlMax);  // etcd never deletes a key whose lease is missing
  }
  flush(lease == all.end() ? then_ : Then([this, next = lease->first] { remove_from(next); }));
}

void LeaseCopy::set(std::int64_t id, std::int64_t ttl) {
  const Lease* const known = session_.context.machine.leases().find(LeaseId{id});
  if (known != nullptr && known->granted_ttl == ttl) return;
  standby::Lease& lease = *step_.add_leases();
  lease.set_id(id);
  lease.set_ttl(ttl);
}

void LeaseCopy::flush(Then then) {
  if (step_.leases_size() == 0) return session_.after({}, std::move(then));
  session_.propose(std::exchange(step_, {}), std::move(then));
}

}  // namespace etcd
