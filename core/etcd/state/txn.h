// core/etcd/state/txn.h: runs a transaction (behaviour reference §3), over as many turns as it takes.
//
//   choosing -> checking -> executing -> done
//
// First all conditions of the tree, along the branches that they choose; then what may refuse the operations of those branches; only then the
// operations, each of which sees what earlier ones changed. It can stop after any key, and nobody else sees what it has done by then.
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

namespace etcd {

// Whether it can change nothing, whichever branches it takes: both are Ranges and nothing else. (A nested
// transaction makes it a writing one for etcd, whatever it does.) Such a one needs no log entry.
bool is_read_only(const etcdserverpb::TxnRequest& request);

// Whether it may be answered from this member as it is: no Range that is not serializable. So a transaction without
// operations may, whatever it compares. Requires: is_read_only(request).
bool is_serializable(const etcdserverpb::TxnRequest& request);

class TxnRun {
 public:
  // All references outlive the run. An operation that cannot be executed is refused. `header` is that of the response, but for its revision. The
  // response goes to `response`, null when nobody waits; whether somebody does changes nothing else. One that only reads sees the store as it
  // is at `pinned`. Without that an entry is open, the same until the end.
  TxnRun(mvcc::Store& store, const Leases& leases, const etcdserverpb::TxnRequest& request, const Header& header, ResponseParts* response,
         std::optional<mvcc::Revision> pinned, ResponseLimit limit);
  TxnRun(const TxnRun&) = delete;
  TxnRun& operator=(const TxnRun&) = delete;

  // One slice. When it is refused or the disk fails that is the end, and the caller abandons the entry. Requires: !is_done(), and what is
  // pinned is not compacted.
  base::Result<Refusal> run(const io::Slice& slice);
  bool is_done() const { return stage_ == Stage::done; }

 private:
  using Operations = google::protobuf::RepeatedPtrField<etcdserverpb::RequestOp>;
  enum class Stage : std::uint8_t { choosing, checking, executing, done };

  // A transaction of the tree that is being walked; those below it in the stack are its parents.
  struct Level {
    const etcdserverpb::TxnRequest* request = nullptr;
    const Operations* branch = nullptr;  // null: its conditions are being asked
    int next = 0;                        // condition or operation
    ResponseParts::Gap gap;              // executing: for what stands before its response
  };

  mvcc::Revision seen() const { return pinned_ ? *pinned_ : store_.newest(); }
  void enter(const etcdserverpb::TxnRequest& request);
  void begin(Stage stage);
  void end_stage();
  base::Result<Refusal> step(const io::Slice& slice);
  base::Status choose(Level& level, const io::Slice& slice);
  Refusal check(const etcdserverpb::RequestOp& operation) const;
  // True: the operation is done.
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
  // Which branch each transaction of the tree takes: a parent before its children, children in the order of the operations, and only those on
  // a branch that is taken. Whoever walks the operations of the taken branches in order finds the choices in order.
  std::vector<bool> choices_;
  std::size_t next_choice_ = 0;  // checking, executing
  Refusal refused_;
  std::uint64_t executed_ = 0;       // operations
  std::uint64_t counted_bytes_ = 0;  // towards limit_

  Comparison comparison_;  // of the condition whose turn it is
  // Of the operation whose turn it is, once it has begun.
  bool has_begun_ = false;
  ResponseParts::Gap gap_;
  RangeScan scan_;
  Deletion deletion_;
  ResponseParts::Gap header_gap_;  // of the whole response
};

}  // namespace etcd
