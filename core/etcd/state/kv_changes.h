// core/etcd/state/kv_changes.h: Put and DeleteRange within an entry that changes the store, by themselves or as
// operations of a transaction (behaviour reference §2.3).
//
// `header` is that of the response, but for its revision. The response is appended to `response` when somebody
// waits; whether somebody does changes nothing else. An error is the disk's: the caller abandons the entry.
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

namespace etcd {

// Why something that its request alone allows is refused by what stands in the store; nullopt: it is not.
using Refusal = std::optional<ErrorId>;

// Of a revision that a request names.
ErrorId refusal_of(mvcc::RevisionError error);

// Before anything changes: the key is not empty, the lease exists, then the key whose value or lease is to be kept.
Refusal check_put(const mvcc::Store& store, const Leases& leases, const etcdserverpb::PutRequest& request);

// Requires: an entry is open. Refuses what check_put() would, if an earlier operation has made it so.
base::Result<Refusal> put(mvcc::Store& store, const etcdserverpb::PutRequest& request, Header header, std::string* response);

// A DeleteRange, over as many turns as it takes. Whatever the reader of the response is told of it goes to `response`.
class Deletion {
 public:
  // `header` is that of the response, but for its revision. `response` is null when nobody waits, and outlives this otherwise.
  // `is_counted`: previous_bytes() is needed even without a response.
  void begin(const etcdserverpb::DeleteRangeRequest& request, Header header, ResponseParts* response, bool is_counted);
  // One slice; true: it is done. The same request goes to each call. Requires: an entry is open, the same in all of them.
  base::Result<bool> run(mvcc::Store& store, const etcdserverpb::DeleteRangeRequest& request, const io::Slice& slice);
  // The size of the records for `prev_kv` so far.
  std::uint64_t previous_bytes() const { return previous_bytes_; }
  // Goes on without a response.
  void forget_response() {
    response_ = nullptr;
    reads_previous_ = false;
  }

 private:
  base::Status erase(mvcc::Store& store, std::string_view key, const mvcc::KeyVersion& version);
  void finish(mvcc::Store& store);

  ResponseParts* response_ = nullptr;
  ResponseParts::Gap totals_;  // what the response begins with
  Header header_;
  bool reads_previous_ = false;
  std::uint64_t previous_bytes_ = 0;
  std::string next_key_;  // of a range
  std::int64_t deleted_ = 0;
};

}  // namespace etcd
