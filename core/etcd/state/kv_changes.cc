#include "core/etcd/state/kv_changes.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "core/base/proto_wire.h"
#include "io/work_list.h"
#include "storage/mvcc/record.h"

namespace etcd::inline lockstep_internal {

using etcdserverpb::DeleteRangeRequest;
using etcdserverpb::PutRequest;

namespace {

constexpr std::uint32_t kPutPrevKv = 2;      // etcdserverpb.PutResponse
constexpr std::uint32_t kDeleted = 2;        // etcdserverpb.DeleteRangeResponse
constexpr std::uint32_t kDeletePrevKvs = 3;  // etcdserverpb.DeleteRangeResponse

bool keeps_something(const PutRequest& request) { return request.ignore_value() || request.ignore_lease(); }

}  // namespace

ErrorId refusal_of(mvcc::RevisionError error) { return error == mvcc::RevisionError::future ? ErrorId::future_rev : ErrorId::compacted; }

Refusal check_put(const mvcc::Store& store, const Leases& leases, const PutRequest& request) {
  if (request.key().empty()) return ErrorId::empty_key;  // only a faulty member proposes this
  if (request.lease() != 0 && leases.find(LeaseId{request.lease()}) == nullptr) return ErrorId::lease_not_found;
  if (keeps_something(request) && !store.find(request.key(), store.newest())) return ErrorId::key_not_found;
  return std::nullopt;
}

base::Result<Refusal> put(mvcc::Store& store, const PutRequest& request, Header header, std::string* response) {
  const bool wants_previous = response != nullptr && request.prev_kv();
  std::optional<mvcc::KeyVersion> found;  // looked up only when needed
  if (keeps_something(request) || wants_previous) found = store.find(request.key(), store.newest());
  if (keeps_something(request) && !found) return Refusal(ErrorId::key_not_found);

  mvcc::Record previous;
  std::string prev_kv;  // a copy, because the put may invalidate the view
  if (found) {
    const base::Result<std::string_view> bytes = store.read(*found);
    if (!bytes) return base::fail(bytes.error());
    const base::Result<mvcc::Record> record = mvcc::decode(*bytes);
    if (!record) return base::fail(record.error());
    previous = *record;
    if (wants_previous) base::wire::append_message(prev_kv, kPutPrevKv, *bytes);
  }
  store.put(request.key(), request.ignore_value() ? previous.value : std::string_view(request.value()),
            request.ignore_lease() ? previous.lease : request.lease());
  if (response != nullptr) {
    header.revision = store.newest();
    append_header(*response, header);
    response->append(prev_kv);
  }
  return Refusal();
}

void Deletion::begin(const DeleteRangeRequest& request, Header header, ResponseParts* response, bool is_counted) {
  response_ = response;
  if (response_ != nullptr) totals_ = response_->leave_gap();
  header_ = header;
  reads_previous_ = (response_ != nullptr || is_counted) && request.prev_kv();
  previous_bytes_ = 0;
  next_key_ = request.key();
  deleted_ = 0;
}

base::Result<bool> Deletion::run(mvcc::Store& store, const DeleteRangeRequest& request, const io::Slice& slice) {
  // The index must not change during iteration, so collect a batch of keys first, and then delete them.
  constexpr std::uint64_t kKeysAtOnce = 32;
  const mvcc::KeyRange range{request.key(), request.range_end()};
  std::array<mvcc::Found, kKeysAtOnce> doomed;
  do {
    std::size_t count = 0;
    const std::uint64_t count_max = std::min(kKeysAtOnce, slice.left(io::Work::row_added));
    const auto visit = [&](std::string_view key, const mvcc::KeyVersion& version) {
      doomed[count].key = key;
      doomed[count++].version = version;
      return count < count_max;
    };
    std::optional<std::string> next;
    if (range.is_single()) {
      store.budget().pay(io::Work::key_seen);
      if (const std::optional<mvcc::KeyVersion> found = store.find(range.key, store.newest())) visit(range.key, *found);
    } else {
      next = store.visit_slice({next_key_, range.end}, store.newest(), slice.left(io::Work::key_seen), visit);
    }
    if (next) next_key_ = *next;
    for (std::size_t i = 0; i < count; ++i) {
      if (i > 0 && reads_previous_ && slice.is_over()) {  // each value may come from the device
        next_key_ = doomed[i].key;
        return false;
      }
      if (base::Status erased = erase(store, doomed[i].key, doomed[i].version); !erased) return base::fail(erased.error());
    }
    if (!next) {
      finish(store);
      return true;
    }
  } while (!slice.is_over());
  return false;
}

base::Status Deletion::erase(mvcc::Store& store, std::string_view key, const mvcc::KeyVersion& version) {
  if (reads_previous_) {
    const base::Result<std::string_view> bytes = store.read(version);
    if (!bytes) return base::fail(bytes.error());
    if (response_ != nullptr) base::wire::append_message(response_->out(), kDeletePrevKvs, *bytes);
    previous_bytes_ += bytes->size();
    store.budget().pay(io::Work::kilobyte, bytes->size() / 1024);
  }
  store.erase_key(key);
  ++deleted_;
  return {};
}

void Deletion::finish(mvcc::Store& store) {
  ++store.counts.deletions;
  if (response_ == nullptr) return;
  header_.revision = store.newest();
  std::string totals;
  append_header(totals, header_);
  base::wire::append_int64(totals, kDeleted, deleted_);
  response_->fill(totals_, std::move(totals));
}

}  // namespace etcd
