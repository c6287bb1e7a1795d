// core/etcd/state/txn.h: executes a transaction (behaviour reference §3), over several turns if needed.
//
//   choosing -> checking -> executing -> done
//
// It first evaluates the conditions along the chosen branches, then checks whether any operation of those branches must be refused, and
// only then executes the operations. Each operation sees the changes of earlier ones. The run can pause after any key, and readers do not
// see its partial changes.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/api/kv.pb.h"
#include "core/base/result.h"
#include "core/etcd/answer.h"
#include "core/etcd/state/compare.h"
#include "core/etcd/state/kv_changes.h"
#include "core/etcd/state/range_scan.h"
#include "core/etcd/state/response_limit.h"
#include "core/etcd/state/response_parts.h"
#include "io/slice.h"
#include "storage/mvcc/store.h"

namespace etcd::inline lockstep_internal {

// Whether both branches contain only Ranges, so that the transaction needs no log entry. As in etcd, a nested transaction always counts as
// a write.
bool is_read_only(const etcdserverpb::TxnRequest& request);

// Whether it needs no read index, because all of its Ranges are serializable. That includes a transaction without operations, whatever it
// compares. Requires: is_read_only(request).
bool is_serializable(const etcdserverpb::TxnRequest& request);

class TxnRun {
 public:
  // All references must outlive the run. An operation that cannot be executed is refused. `header` is the response header, except for its
  // revision. `response` is null if no client is waiting, which has no other effect on the result. A read-only transaction sees the store
  // at `pinned`. Without `pinned`, one entry must be open for the whole run.
  TxnRun(mvcc::Store& store, const Leases& leases, const etcdserverpb::TxnRequest& request, const Header& header, ResponseParts* response,
         std::optional<mvcc::Revision> pinned, ResponseLimit limit);
  TxnRun(const TxnRun&) = delete;
  TxnRun& operator=(const TxnRun&) = delete;

  // Runs one slice. A refusal or a disk error ends the run, and the caller must abandon the entry. Requires: !is_done(), and the pinned
  // revision is not compacted.
  base::Result<Refusal> run(const io::Slice& slice);
  bool is_done() const { return stage_ == Stage::done; }

 private:
  using Operations = google::protobuf::RepeatedPtrField<etcdserverpb::RequestOp>;
  enum class Stage : std::uint8_t { choosing, checking, executing, done };

  // A transaction of the tree that is being walked; those below it in the stack are its parents.
  struct Level {
    const etcdserverpb::TxnRequest* request = nullptr;
    const Operations* branch = nullptr;  // null while its conditions are evaluated
    int next = 0;                        // condition or operation
    ResponseParts::Gap gap;              // executing: for the tag and length of its response
  };

  mvcc::Revision visible_revision() const { return pinned_ ? *pinned_ : store_.newest(); }
  void enter(const etcdserverpb::TxnRequest& request);
  void begin(Stage stage);
  void end_stage();
  base::Result<Refusal> step(const io::Slice& slice);
  base::Status choose(Level& level, const io::Slice& slice);
  Refusal check(const etcdserverpb::RequestOp& operation) const;
  // Returns true once the operation is done.
  base::Result<bool> execute(const etcdserverpb::RequestOp& operation, const io::Slice& slice);
  base::Result<bool> execute(const etcdserverpb::RangeRequest& request, const io::Slice& slice);
  base::Status count_previous(const etcdserverpb::PutRequest& request);
  Refusal check_limit();
  void leave_gap();
  void fill_gap(const ResponseParts::Gap& gap, int field);

  mvcc::Store& store_;
  const Leases& leases_;
  const etcdserverpb::TxnRequest& request_;
  Header header_;
  ResponseParts* response_;  // null also once it is dropped
  const std::optional<mvcc::Revision> pinned_;
  const ResponseLimit limit_;

  Stage stage_ = Stage::choosing;
  std::vector<Level> levels_;
  // The branch that each transaction takes, in preorder, and only for transactions on a taken branch. So the later stages, which walk the
  // taken branches in order, read the choices sequentially.
  std::vector<bool> choices_;
  std::size_t next_choice_ = 0;  // checking, executing
  Refusal refused_;
  std::uint64_t executed_ = 0;       // operations
  std::uint64_t counted_bytes_ = 0;  // towards limit_

  Comparison comparison_;  // of the current condition
  // State of the current operation.
  bool has_begun_ = false;
  ResponseParts::Gap gap_;
  RangeScan scan_;
  Deletion deletion_;
  ResponseParts::Gap header_gap_;  // of the whole response
};

}  // namespace etcd
