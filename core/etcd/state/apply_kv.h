// core/etcd/state/apply_kv.h: what a command of the service KV does when its log entry is applied.
//
// Each is one entry of the store: it changes it or refuses, and puts an answer (answer.h) into `answer` when
// somebody waits. `header` is that of the answer, but for its revision. An error is the disk's; nothing was changed.
#pragma once

#include <memory>
#include <string>

#include "core/api/kv.pb.h"
#include "core/base/result.h"
#include "core/etcd/answer.h"
#include "core/etcd/state/access.h"
#include "core/etcd/state/entry_run.h"
#include "core/etcd/state/leases.h"
#include "core/etcd/state/open_store.h"
#include "core/etcd/state/response_limit.h"
#include "storage/mvcc/store.h"

namespace etcd {

base::Result<Refusal> apply(mvcc::Store& store, const Leases& leases, const etcdserverpb::PutRequest& request, const Header& header,
                            std::string* answer);
base::Result<Refusal> apply(mvcc::Store& store, const Leases& leases, const etcdserverpb::CompactionRequest& request, Header header,
                            std::string* answer);

// Those that may change any number of keys. Takes the request over. `is_answered`: somebody waits.
std::unique_ptr<KeyEntry> make_entry(mvcc::Store& store, etcdserverpb::DeleteRangeRequest& request, const Header& header, bool is_answered,
                                     ResponseLimit limit);
// Refused if `access` allows but one of its operations not.
std::unique_ptr<KeyEntry> make_entry(OpenStore& store, etcdserverpb::TxnRequest& request, Access access, const Header& header,
                                     bool is_answered, ResponseLimit limit);
// The same of a transaction with very many operations: `request` are its bytes, and it is read over as many turns as it takes.
std::unique_ptr<KeyEntry> make_large_entry(OpenStore& store, std::string request, Access access, const Header& header, bool is_answered,
                                           ResponseLimit limit, std::uint64_t piece_bytes);

}  // namespace etcd
