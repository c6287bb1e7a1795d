#include "core/etcd/state/apply_lease.h"

#include <utility>

#include "core/base/proto_wire.h"
#include "core/etcd/errors.h"

namespace etcd::inline lockstep_internal {

namespace {

constexpr std::uint32_t kGrantedId = 2;   // etcdserverpb.LeaseGrantResponse
constexpr std::uint32_t kGrantedTtl = 3;  // etcdserverpb.LeaseGrantResponse

Refusal refuse(std::string* answer, ErrorId why) {
  if (answer != nullptr) node::append_error(*answer, why);
  return why;
}

void accept(const mvcc::Store& store, Header header, std::string* answer) {
  if (answer == nullptr) return;
  header.revision = store.current();
  node::begin_ok(*answer);
  append_header(*answer, header);
}

class RevokeEntry final : public KeyEntry {
 public:
  RevokeEntry(mvcc::Store& store, Leases& leases, LeaseId id, const Header& header, bool is_answered)
      : store_(store), leases_(leases), id_(id), header_(header), is_answered_(is_answered) {}

  base::Result<Refusal> change(const io::Slice& slice) override {
    const Lease* const lease = leases_.find(id_);
    if (lease == nullptr) return Refusal(ErrorId::lease_not_found);
    // The keys stay on the lease until the entry ends.
    if (!std::exchange(has_begun_, true)) next_ = lease->keys.begin();
    for (; next_ != lease->keys.end(); ++next_) {
      if (slice.is_over()) return Refusal();
      store_.erase_key(*next_);
    }
    finish();
    return Refusal();
  }
  bool is_changed() const override { return is_changed_; }
  void end() override { leases_.remove(id_); }

 private:
  void finish() {
    is_changed_ = true;
    const std::size_t keys = leases_.find(id_)->keys.size();
    store_.counts.deletions += keys;
    if (keys > 1) ++store_.counts.transactions;
    if (!is_answered_) return;
    header_.revision = store_.newest();
    append_header(response.out(), header_);
  }

  mvcc::Store& store_;
  Leases& leases_;
  const LeaseId id_;
  Header header_;
  const bool is_answered_;
  LeaseKeys::const_iterator next_;
  bool has_begun_ = false;
  bool is_changed_ = false;
};

}  // namespace

base::Result<Refusal> apply(mvcc::Store& store, Leases& leases, const etcdserverpb::LeaseGrantRequest& request, Header header,
                            std::string* answer) {
  const LeaseId id{request.id()};
  if (id == LeaseId::none) return refuse(answer, ErrorId::lease_not_found);
  if (request.ttl() > kLeaseTtlMax) return refuse(answer, ErrorId::lease_ttl_too_large);
  if (leases.find(id) != nullptr) return refuse(answer, ErrorId::lease_exist);
  leases.grant(id, request.ttl());
  accept(store, header, answer);
  if (answer != nullptr) {
    base::wire::append_int64(*answer, kGrantedId, request.id());
    base::wire::append_int64(*answer, kGrantedTtl, request.ttl());
  }
  return Refusal();
}

base::Result<Refusal> apply(mvcc::Store& store, Leases& leases, const etcdserverpb::LeaseCheckpointRequest& request, Header header,
                            std::string* answer) {
  for (const etcdserverpb::LeaseCheckpoint& one : request.checkpoints()) leases.checkpoint(LeaseId{one.id()}, one.remaining_ttl());
  accept(store, header, answer);
  return Refusal();
}

std::unique_ptr<KeyEntry> make_entry(mvcc::Store& store, Leases& leases, etcdserverpb::LeaseRevokeRequest& request, const Header& header,
                                     bool is_answered) {
  return std::make_unique<RevokeEntry>(store, leases, LeaseId{request.id()}, header, is_answered);
}

}  // namespace etcd
