// core/etcd/lease/lease_list.h: Lease/LeaseLeases, which lists this member's leases, ordered by expiry where that is known.
//
//   idle -> collecting, in ID order -> encoding, in expiry order -> idle
//
// Each stage may take many turns, but the response shows the leases at the instant of the request. Leases granted later are left out, and a
// lease that is revoked before the scan reaches it is still included.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/etcd/lease/lease_question.h"
#include "core/etcd/lease/lessor.h"
#include "core/etcd/request/callers.h"
#include "core/node/pool.h"
#include "core/node/request/slice_queue.h"
#include "io/slice.h"

namespace etcd::inline lockstep_internal {

class LeaseList final : private LeaseFollower, private node::Sliced, private rpc::CallCancelled {
 public:
  LeaseList(LeaseContext& context, node::SliceQueue& slices, node::Pool<LeaseList>& pool)
      : context_(context), slices_(slices), pool_(pool) {}

  // Answers, now or later, and returns to the pool.
  void start(rpc::UnaryCall& call);

 private:
  using Due = std::pair<base::Instant, LeaseId>;

  void on_lease_came(LeaseId id) override;
  void on_lease_went(LeaseId id, base::Instant due) override;
  void on_all_replaced() override { begin(); }
  void run_slice() override;
  std::uint64_t connection() const override { return call_->connection(); }
  void on_cancelled() override { finish(); }

  void begin();
  void collect(Due due);
  void collect_some(io::Slice& slice);
  Refusal identify_caller();
  void encode_some(io::Slice& slice);
  rpc::UnaryCall& finish();  // returns to the pool; the caller must end the call

  LeaseContext& context_;
  node::SliceQueue& slices_;
  node::Pool<LeaseList>& pool_;
  rpc::UnaryCall* call_ = nullptr;  // null: idle
  std::optional<LeaseId> next_;     // while collecting: the scan resumes at this ID
  std::set<LeaseId> newer_;         // granted since the start, so the scan skips them
  std::vector<Due> heap_;           // collected, and not encoded yet
  std::vector<std::string> parts_;  // the parts of the response
  Refusal refused_;
  std::uint64_t users_revision_ = 0;       // the auth revision at the start
  std::optional<node::Credential> asker_;  // the caller, as authenticated at the start; nullopt: it may see all leases
};

}  // namespace etcd
