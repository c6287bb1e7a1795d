#include "core/etcd/state/apply_kv.h"

#include <google/protobuf/arena.h>

#include <optional>
#include <utility>

#include "core/etcd/errors.h"
#include "core/etcd/state/apply_alarm.h"
#include "core/etcd/state/kv_changes.h"
#include "core/etcd/state/txn.h"
#include "core/etcd/txn_decoder.h"

namespace etcd::inline lockstep_internal {

namespace {

// Runs `change(answer)` as one entry: all of it, or, when it is refused or the disk fails, nothing.
template <typename Change>
base::Result<Refusal> as_entry(mvcc::Store& store, std::string* answer, Change&& change) {
  if (answer != nullptr) node::begin_ok(*answer);
  store.begin_entry();
  base::Result<Refusal> refused = change();
  if (refused && !*refused) {
    store.end_entry();
    return Refusal();
  }
  store.abandon_entry();
  if (answer != nullptr) answer->clear();
  if (!refused) return base::fail(refused.error());
  if (answer != nullptr) node::append_error(*answer, **refused);
  return refused;
}

class DeleteEntry final : public KeyEntry {
 public:
  DeleteEntry(mvcc::Store& store, etcdserverpb::DeleteRangeRequest& request, const Header& header, bool is_answered, ResponseLimit limit)
      : store_(store), limit_(limit) {
    request_.Swap(&request);
    deletion_.begin(request_, header, is_answered ? &response : nullptr, limit.is_enforced);
  }
  base::Result<Refusal> change(const io::Slice& slice) override {
    const base::Result<bool> deleted = deletion_.run(store_, request_, slice);
    if (!deleted) return base::fail(deleted.error());
    if (deletion_.previous_bytes() > limit_.bytes_max) {
      if (limit_.is_enforced) return Refusal(ErrorId::response_too_large);
      deletion_.forget_response();
      response.drop();
    }
    is_deleted_ = *deleted;
    return Refusal();
  }
  bool is_changed() const override { return is_deleted_; }

 private:
  mvcc::Store& store_;
  const ResponseLimit limit_;
  etcdserverpb::DeleteRangeRequest request_;
  Deletion deletion_;
  bool is_deleted_ = false;
};

// Checks all of the author's permissions, and then runs the transaction.
class AllowedTxn {
 public:
  // All references outlive it.
  AllowedTxn(OpenStore& store, const etcdserverpb::TxnRequest& request, Access access, const Header& header, ResponseParts* response,
             ResponseLimit limit)
      : store_(store.store()), access_(std::move(access)), run_(store_, store.leases(), request, header, response, std::nullopt, limit) {
    if (!access_.is_free()) check_.emplace(request);
  }
  base::Result<Refusal> run(const io::Slice& slice) {
    if (!check_) return run_.run(slice);
    const Refusal refused = check_->run(access_, slice, store_.budget());
    if (check_->is_done()) check_.reset();
    return refused;
  }
  bool is_done() const { return run_.is_done(); }

 private:
  mvcc::Store& store_;
  const Access access_;
  std::optional<TxnAccess> check_;  // while the permission check runs
  TxnRun run_;
};

class TxnEntry final : public KeyEntry {
 public:
  TxnEntry(OpenStore& store, etcdserverpb::TxnRequest& request, Access access, const Header& header, bool is_answered, ResponseLimit limit)
      : request_(std::move(request)), txn_(store, request_, std::move(access), header, is_answered ? &response : nullptr, limit) {}
  base::Result<Refusal> change(const io::Slice& slice) override { return txn_.run(slice); }
  bool is_changed() const override { return txn_.is_done(); }

 private:
  const etcdserverpb::TxnRequest request_;
  AllowedTxn txn_;
};

google::protobuf::ArenaOptions arena_options() {
  google::protobuf::ArenaOptions options;
  options.start_block_size = 64U << 10U;
  options.max_block_size = 1U << 20U;
  return options;
}

class LargeTxnEntry final : public KeyEntry {
 public:
  LargeTxnEntry(OpenStore& store, std::string bytes, Access access, const Header& header, bool is_answered, ResponseLimit limit,
                std::uint64_t piece_bytes)
      : store_(store),
        bytes_(std::move(bytes)),
        access_(std::move(access)),
        header_(header),
        is_answered_(is_answered),
        limit_(limit),
        decoder_(piece_bytes),
        request_(*etcdserverpb::TxnRequest::default_instance().New(&arena_)) {
    decoder_.begin(bytes_, request_);
  }
  base::Result<Refusal> change(const io::Slice& slice) override {
    if (txn_) return txn_->run(slice);
    switch (decoder_.run(slice, store_.store().budget())) {
      case TxnDecoder::Outcome::more: return Refusal();
      case TxnDecoder::Outcome::malformed: return Refusal(ErrorId::unmarshal_failed);  // only a faulty member proposes this
      case TxnDecoder::Outcome::whole: break;
    }
    if (const Refusal refused = refused_by(store_.alarms(), request_)) return refused;
    txn_.emplace(store_, request_, access_, header_, is_answered_ ? &response : nullptr, limit_);
    return Refusal();
  }
  bool is_changed() const override { return txn_ && txn_->is_done(); }
  bool is_large() const override { return true; }

 private:
  OpenStore& store_;
  const std::string bytes_;
  const Access access_;
  const Header header_;
  const bool is_answered_;
  const ResponseLimit limit_;
  TxnDecoder decoder_;
  // An arena, because after 100 000 separate frees the next allocation would coalesce them all in one long pause.
  google::protobuf::Arena arena_{arena_options()};
  etcdserverpb::TxnRequest& request_;
  std::optional<AllowedTxn> txn_;  // once it is parsed
};

}  // namespace

base::Result<Refusal> apply(mvcc::Store& store, const Leases& leases, const etcdserverpb::PutRequest& request, const Header& header,
                            std::string* answer) {
  return as_entry(store, answer, [&]() -> base::Result<Refusal> {
    if (const Refusal refused = check_put(store, leases, request)) return refused;
    return put(store, request, header, answer);
  });
}

base::Result<Refusal> apply(mvcc::Store& store, const Leases& /*leases*/, const etcdserverpb::CompactionRequest& request, Header header,
                            std::string* answer) {
  return as_entry(store, answer, [&]() -> base::Result<Refusal> {
    const std::expected<void, mvcc::RevisionError> compacted = store.compact(request.revision());
    if (!compacted) return Refusal(compacted.error() == mvcc::RevisionError::future ? ErrorId::future_rev : ErrorId::compacted);
    header.revision = store.current();
    if (answer != nullptr) append_header(*answer, header);
    return Refusal();
  });
}

std::unique_ptr<KeyEntry> make_entry(mvcc::Store& store, etcdserverpb::DeleteRangeRequest& request, const Header& header, bool is_answered,
                                     ResponseLimit limit) {
  return std::make_unique<DeleteEntry>(store, request, header, is_answered, limit);
}

std::unique_ptr<KeyEntry> make_entry(OpenStore& store, etcdserverpb::TxnRequest& request, Access access, const Header& header,
                                     bool is_answered, ResponseLimit limit) {
  return std::make_unique<TxnEntry>(store, request, std::move(access), header, is_answered, limit);
}

std::unique_ptr<KeyEntry> make_large_entry(OpenStore& store, std::string request, Access access, const Header& header, bool is_answered,
                                           ResponseLimit limit, std::uint64_t piece_bytes) {
  return std::make_unique<LargeTxnEntry>(store, std::move(request), std::move(access), header, is_answered, limit, piece_bytes);
}

}  // namespace etcd
