// core/etcd/state/apply_kv.h: applies the commands of the KV service.
//
// Each command is one atomic entry of the store: it takes effect or is refused. If a client is waiting, the result goes into `answer`
// (answer.h). `header` is the response header, except for its revision. A returned error is a disk error, and nothing was changed.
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

namespace etcd::inline lockstep_internal {

base::Result<Refusal> apply(mvcc::Store& store, const Leases& leases, const etcdserverpb::PutRequest& request, const Header& header,
                            std::string* answer);
base::Result<Refusal> apply(mvcc::Store& store, const Leases& leases, const etcdserverpb::CompactionRequest& request, Header header,
                            std::string* answer);

// Prepares a command that may change any number of keys, and takes over its request. `is_answered` means that a client is waiting for the
// response.
std::unique_ptr<KeyEntry> make_entry(mvcc::Store& store, etcdserverpb::DeleteRangeRequest& request, const Header& header, bool is_answered,
                                     ResponseLimit limit);
// The transaction is refused if `access` denies any of its operations.
std::unique_ptr<KeyEntry> make_entry(OpenStore& store, etcdserverpb::TxnRequest& request, Access access, const Header& header,
                                     bool is_answered, ResponseLimit limit);
// Prepares a transaction with very many operations. `request` is its serialized form, which is parsed over several turns.
std::unique_ptr<KeyEntry> make_large_entry(OpenStore& store, std::string request, Access access, const Header& header, bool is_answered,
                                           ResponseLimit limit, std::uint64_t piece_bytes);

}  // namespace etcd
