#include "sim/etcd/model/txn_model.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/assert.h"
#include "sim/etcd/model/validation_model.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

using etcdserverpb::Compare;
using etcdserverpb::RequestOp;
using etcdserverpb::TxnRequest;
using etcdserverpb::TxnResponse;

template <typename Value>
bool holds(Compare::CompareResult result, const Value& stored, const Value& operand) {
  switch (static_cast<int>(result)) {
    case Compare::EQUAL: return stored == operand;
    case Compare::NOT_EQUAL: return stored != operand;
    case Compare::LESS: return stored < operand;
    case Compare::GREATER: return stored > operand;
    default: return true;
  }
}

bool holds(const Compare& compare, const ModelKeyValue& kv) {
  switch (static_cast<int>(compare.target())) {
    case Compare::VERSION: return holds(compare.result(), kv.version, compare.version());
    case Compare::CREATE: return holds(compare.result(), kv.create_revision, compare.create_revision());
    case Compare::MOD: return holds(compare.result(), kv.mod_revision, compare.mod_revision());
    case Compare::VALUE: return holds(compare.result(), kv.value, compare.value());
    case Compare::LEASE: return holds(compare.result(), kv.lease, compare.lease());
    default: ASSERT(false && "the workload compares nothing else");
  }
  return false;
}

bool keeps_something(const etcdserverpb::PutRequest& put) { return put.ignore_value() || put.ignore_lease(); }

std::optional<ModelRefusal> refusal_of_put(const Model& model, const etcdserverpb::PutRequest& put) {
  if (put.lease() != 0 && model.lease(put.lease()) == nullptr) return ModelRefusal::lease;
  if (keeps_something(put) && model.find(put.key(), model.newest()) == nullptr) return ModelRefusal::key;
  return std::nullopt;
}

// Which way each transaction of the tree goes: decided before anything is done.
struct Path {
  bool succeeded = false;
  std::vector<Path> nested;  // one per operation of the branch taken; empty ones for those that are no transaction
};

class Evaluation {
 public:
  Evaluation(const Model& model, Model* writable, ModelPosition position)
      : model_(model), writable_(writable), position_(position) {}

  std::int64_t newest() const { return writable_ != nullptr ? model_.newest() : position_.revision; }

  Path choose(const TxnRequest& txn) const {
    Path path;
    path.succeeded = std::all_of(txn.compare().begin(), txn.compare().end(), [&](const Compare& one) { return is_true(one); });
    for (const RequestOp& operation : branch(txn, path)) {
      path.nested.push_back(operation.has_request_txn() ? choose(operation.request_txn()) : Path());
    }
    return path;
  }

  // Before anything is done, in the order of the operations: the first one that cannot be done tells why.
  std::optional<ModelRefusal> refusal(const TxnRequest& txn, const Path& path) const {
    std::optional<ModelRefusal> why;
    for (int i = 0; i < branch(txn, path).size() && !why; ++i) {
      const RequestOp& operation = branch(txn, path).Get(i);
      if (operation.has_request_txn()) why = refusal(operation.request_txn(), path.nested[static_cast<std::size_t>(i)]);
      if (operation.has_request_range() && !is_readable(operation.request_range().revision())) why = ModelRefusal::revision;
      if (operation.has_request_put()) why = refusal_of_put(model_, operation.request_put());
    }
    return why;
  }

  // A put on the path keeps something of a key that an earlier delete of the path removes (docs/replace-etcd/compatibility.md).
  bool loses_key(const TxnRequest& txn, const Path& path, std::vector<const etcdserverpb::DeleteRangeRequest*>& deletes) const {
    for (int i = 0; i < branch(txn, path).size(); ++i) {
      const RequestOp& operation = branch(txn, path).Get(i);
      if (operation.has_request_delete_range()) deletes.push_back(&operation.request_delete_range());
      if (operation.has_request_txn() && loses_key(operation.request_txn(), path.nested[static_cast<std::size_t>(i)], deletes)) return true;
      const etcdserverpb::PutRequest& put = operation.request_put();
      const auto removes = [&put](const auto* erase) { return Model::is_in_range(put.key(), erase->key(), erase->range_end()); };
      if (keeps_something(put) && std::any_of(deletes.begin(), deletes.end(), removes)) return true;
    }
    return false;
  }

  bool is_write(const TxnRequest& txn, const Path& path) const {
    for (int i = 0; i < branch(txn, path).size(); ++i) {
      const RequestOp& operation = branch(txn, path).Get(i);
      if (operation.has_request_put() || operation.has_request_delete_range()) return true;
      if (operation.has_request_txn() && is_write(operation.request_txn(), path.nested[static_cast<std::size_t>(i)])) return true;
    }
    return false;
  }

  void perform(const TxnRequest& txn, const Path& path, TxnResponse& out) {
    out.set_succeeded(path.succeeded);
    for (int i = 0; i < branch(txn, path).size(); ++i) {
      perform(branch(txn, path).Get(i), path.nested[static_cast<std::size_t>(i)], *out.add_responses());
    }
  }

 private:
  static const google::protobuf::RepeatedPtrField<RequestOp>& branch(const TxnRequest& txn, const Path& path) {
    return path.succeeded ? txn.success() : txn.failure();
  }

  bool is_readable(std::int64_t revision) const { return revision == 0 || (revision <= newest() && revision >= position_.compacted); }

  bool is_true(const Compare& compare) const {
    const ModelRange there = model_.range(compare.key(), compare.range_end(), newest(), 0);
    if (there.kvs.empty()) return compare.target() != Compare::VALUE && holds(compare, ModelKeyValue());
    return std::all_of(there.kvs.begin(), there.kvs.end(), [&](const ModelKeyValue& kv) { return holds(compare, kv); });
  }

  void perform(const RequestOp& operation, const Path& path, etcdserverpb::ResponseOp& out) {
    if (operation.has_request_txn()) {
      out.mutable_response_txn()->mutable_header();
      return perform(operation.request_txn(), path, *out.mutable_response_txn());
    }
    if (operation.has_request_range()) return fill_range(model_, operation.request_range(), newest(), *out.mutable_response_range());
    ASSERT(writable_ != nullptr);
    if (operation.has_request_put()) return put(operation.request_put(), *out.mutable_response_put());
    erase(operation.request_delete_range(), *out.mutable_response_delete_range());
  }

  void put(const etcdserverpb::PutRequest& put, etcdserverpb::PutResponse& out) {
    const ModelRange before = model_.range(put.key(), "", newest(), 0);
    if (put.prev_kv() && !before.kvs.empty()) *out.mutable_prev_kv() = to_wire(before.kvs[0]);
    const std::optional<ModelRefusal> refused = run_put(*writable_, put);
    ASSERT(!refused);
    out.mutable_header()->set_revision(newest());
  }

  void erase(const etcdserverpb::DeleteRangeRequest& erase, etcdserverpb::DeleteRangeResponse& out) {
    const ModelRange before = model_.range(erase.key(), erase.range_end(), newest(), 0);
    if (erase.prev_kv()) {
      for (const ModelKeyValue& kv : before.kvs) *out.add_prev_kvs() = to_wire(kv);
    }
    out.set_deleted(writable_->erase(erase.key(), erase.range_end()));
    out.mutable_header()->set_revision(newest());
  }

  const Model& model_;
  Model* const writable_;
  const ModelPosition position_;  // where it begins
};

TxnAnswer answer(Evaluation& run, const TxnRequest& txn) {
  const Path path = run.choose(txn);
  if (const std::optional<ModelRefusal> why = run.refusal(txn, path)) return std::unexpected<ModelRefusal>(*why);
  std::vector<const etcdserverpb::DeleteRangeRequest*> deletes;
  if (run.loses_key(txn, path, deletes)) return std::unexpected<ModelRefusal>(ModelRefusal::key);
  TxnResponse response;
  run.perform(txn, path, response);
  response.mutable_header()->set_revision(run.newest());
  return response;
}

}  // namespace

void to_wire(const ModelKeyValue& kv, mvccpb::KeyValue& out) {
  out.set_key(kv.key);
  out.set_value(kv.value);
  out.set_create_revision(kv.create_revision);
  out.set_mod_revision(kv.mod_revision);
  out.set_version(kv.version);
  out.set_lease(kv.lease);
}

mvccpb::KeyValue to_wire(const ModelKeyValue& kv) {
  mvccpb::KeyValue out;
  to_wire(kv, out);
  return out;
}

namespace {

using Found = std::vector<const ModelKeyValue*>;

// By something of which each key has one. Equals come in the order of their keys.
template <typename Of>
void sort_by(Of of, bool is_descending, Found& found) {
  std::stable_sort(found.begin(), found.end(), [&](const ModelKeyValue* one, const ModelKeyValue* other) {
    return is_descending ? of(*other) < of(*one) : of(*one) < of(*other);
  });
}

bool is_within(std::int64_t revision, std::int64_t least, std::int64_t most) { return revision >= least && (most == 0 || revision <= most); }

// They come by key.
void sort_as_asked(const etcdserverpb::RangeRequest& range, Found& found) {
  using Request = etcdserverpb::RangeRequest;
  const bool is_descending = range.sort_order() == Request::DESCEND;
  // Without an order, but by something else than the key, those beyond the limit are left out first, but for one (behaviour reference §2.2).
  const bool is_cut_first = range.sort_order() == Request::NONE && !has_revision_filter(range) && range.limit() > 0 &&
                            static_cast<std::int64_t>(found.size()) > range.limit();
  if (is_cut_first) found.resize(static_cast<std::size_t>(range.limit()) + 1);
  if (range.sort_target() == Request::KEY && is_descending) std::reverse(found.begin(), found.end());
  if (range.sort_target() == Request::VERSION) sort_by([](const ModelKeyValue& kv) { return kv.version; }, is_descending, found);
  if (range.sort_target() == Request::CREATE) sort_by([](const ModelKeyValue& kv) { return kv.create_revision; }, is_descending, found);
  if (range.sort_target() == Request::MOD) sort_by([](const ModelKeyValue& kv) { return kv.mod_revision; }, is_descending, found);
  if (range.sort_target() == Request::VALUE) sort_by([](const ModelKeyValue& kv) { return std::string_view(kv.value); }, is_descending, found);
}

}  // namespace

void fill_range(const Model& model, const etcdserverpb::RangeRequest& range, std::int64_t newest, etcdserverpb::RangeResponse& out) {
  const std::int64_t at = range.revision() > 0 ? range.revision() : newest;
  ASSERT(at <= model.newest());
  std::vector<const ModelKeyValue*> there;
  model.for_each(range.key(), range.range_end(), at, [&](const ModelKeyValue& kv) { there.push_back(&kv); });
  out.mutable_header()->set_revision(newest);
  out.set_count(static_cast<std::int64_t>(there.size()));
  if (range.count_only()) return;
  std::erase_if(there, [&range](const ModelKeyValue* kv) {
    return !is_within(kv->mod_revision, range.min_mod_revision(), range.max_mod_revision()) ||
           !is_within(kv->create_revision, range.min_create_revision(), range.max_create_revision());
  });
  sort_as_asked(range, there);
  for (const ModelKeyValue* const kv : there) {
    if (range.limit() > 0 && out.kvs_size() == range.limit()) {
      out.set_more(true);
      return;
    }
    mvccpb::KeyValue& shown = *out.add_kvs();
    to_wire(*kv, shown);
    if (!range.keys_only()) continue;
    shown.clear_value();
    if (range.sort_target() != etcdserverpb::RangeRequest::VALUE) shown.clear_lease();  // since 3.7 (behaviour reference §2.2)
  }
}

std::optional<ModelRefusal> run_put(Model& model, const etcdserverpb::PutRequest& put) {
  if (const std::optional<ModelRefusal> why = refusal_of_put(model, put)) return why;
  const ModelKeyValue before = keeps_something(put) ? *model.find(put.key(), model.newest()) : ModelKeyValue();
  const bool is_done = model.put(put.key(), put.ignore_value() ? before.value : put.value(), put.ignore_lease() ? before.lease : put.lease());
  ASSERT(is_done);
  return std::nullopt;
}

TxnAnswer run_txn(Model& model, const TxnRequest& txn) {
  model.begin();
  Evaluation run(model, &model, {model.revision(), model.compacted()});
  TxnAnswer response = answer(run, txn);
  model.end();
  return response;
}

TxnAnswer read_txn(const Model& model, const TxnRequest& txn, ModelPosition position) {
  Evaluation run(model, nullptr, position);
  return answer(run, txn);
}

bool writes_at(const Model& model, const TxnRequest& txn, std::int64_t revision) {
  const Evaluation run(model, nullptr, {revision, -1});
  return run.is_write(txn, run.choose(txn));
}

}  // namespace sim::etcd
