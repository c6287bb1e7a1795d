// core/etcd/state/kv_changes.h: executes Put and DeleteRange within an open entry, alone or as part of a transaction
// (behaviour reference §2.3).
//
// `header` is the response header, except for its revision. The response is appended to `response` if a client is waiting, which has no
// other effect on the result. A returned error is a disk error, and the caller must abandon the entry.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/api/kv.pb.h"
#include "core/base/result.h"
#include "core/etcd/answer.h"
#include "core/etcd/errors.h"
#include "core/etcd/state/leases.h"
#include "core/etcd/state/response_parts.h"
#include "io/slice.h"
#include "storage/mvcc/store.h"

namespace etcd::inline lockstep_internal {

// The error with which the store's state rejects an otherwise valid request, or nullopt.
using Refusal = std::optional<ErrorId>;

// The error for a requested revision that cannot be read.
ErrorId refusal_of(mvcc::RevisionError error);

// Checks, in order, that the key is not empty, that the lease exists, and that the key exists if its value or lease is to be kept.
Refusal check_put(const mvcc::Store& store, const Leases& leases, const etcdserverpb::PutRequest& request);

// Requires: an entry is open. Repeats the checks of check_put(), whose result an earlier operation may have changed.
base::Result<Refusal> put(mvcc::Store& store, const etcdserverpb::PutRequest& request, Header header, std::string* response);

// Executes a DeleteRange over several turns, and writes its response to `response`.
class Deletion {
 public:
  // `header` is the response header, except for its revision. `response` is null if no client is waiting, and otherwise outlives this.
  // `is_counted`: previous_bytes() is needed even without a response.
  void begin(const etcdserverpb::DeleteRangeRequest& request, Header header, ResponseParts* response, bool is_counted);
  // Runs one slice, and returns true when done. Requires: every call has the same request, and the same entry is open.
  base::Result<bool> run(mvcc::Store& store, const etcdserverpb::DeleteRangeRequest& request, const io::Slice& slice);
  // The size of the records for `prev_kv` so far.
  std::uint64_t previous_bytes() const { return previous_bytes_; }
  // Continues without building a response.
  void forget_response() {
    response_ = nullptr;
    reads_previous_ = false;
  }

 private:
  base::Status erase(mvcc::Store& store, std::string_view key, const mvcc::KeyVersion& version);
  void finish(mvcc::Store& store);

  ResponseParts* response_ = nullptr;
  ResponseParts::Gap totals_;  // for the fields at the start of the response
  Header header_;
  bool reads_previous_ = false;
  std::uint64_t previous_bytes_ = 0;
  std::string next_key_;  // where to resume in a range
  std::int64_t deleted_ = 0;
};

}  // namespace etcd
