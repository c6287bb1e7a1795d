#include "core/etcd/tracing/kv_request_observer.h"

#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"
#include "core/etcd/state/txn.h"
#include "core/etcd/tracing/request_key.h"
#include "core/node/parse.h"

namespace etcd::inline lockstep_internal {

namespace {

using lockstep::records::Span;

void add_range(Span& span, const std::string& key, const std::string& end) {
  node::add_attribute(span, "range_begin").set_string_value(key);
  node::add_attribute(span, "range_end").set_string_value(end);
}

}  // namespace

void KvRequestObserver::on_ended(const rpc::EndedCall& call) {
  if ((call.interest & kOfApplication) != 0) {
    if (const std::optional<RequestKey> key = request_key(call.path, call.request)) groups_.add(key->name, key->is_write, call.ended);
  }
  node::RequestObserver::on_ended(call);
}

bool KvRequestObserver::describe_operation(std::string_view path, std::string_view bytes, Span& span) const {
  if (path == "/etcdserverpb.KV/Put") {
    span.set_name("put");
    etcdserverpb::PutRequest request;
    node::parse(request, bytes);  // a truncated request still has the key, which comes first
    node::add_attribute(span, "key").set_string_value(request.key());
  } else if (path == "/etcdserverpb.KV/Range") {
    span.set_name("range");
    etcdserverpb::RangeRequest request;
    node::parse(request, bytes);
    add_range(span, request.key(), request.range_end());
    node::add_attribute(span, "rev").set_int_value(request.revision());
    node::add_attribute(span, "limit").set_int_value(request.limit());
    node::add_attribute(span, "count_only").set_bool_value(request.count_only());
    node::add_attribute(span, "keys_only").set_bool_value(request.keys_only());
  } else if (path == "/etcdserverpb.KV/DeleteRange") {
    span.set_name("delete_range");
    etcdserverpb::DeleteRangeRequest request;
    node::parse(request, bytes);
    add_range(span, request.key(), request.range_end());
  } else if (path == "/etcdserverpb.KV/Txn") {
    span.set_name("txn");
    etcdserverpb::TxnRequest request;
    if (!node::parse(request, bytes)) return true;  // truncated
    node::add_attribute(span, "compare_len").set_int_value(request.compare_size());
    node::add_attribute(span, "success_len").set_int_value(request.success_size());
    node::add_attribute(span, "failure_len").set_int_value(request.failure_size());
    node::add_attribute(span, "read_only").set_bool_value(is_read_only(request));
  } else if (path == "/etcdserverpb.KV/Compact") {
    span.set_name("compact");
    etcdserverpb::CompactionRequest request;
    node::parse(request, bytes);
    node::add_attribute(span, "is_physical").set_bool_value(request.physical());
    node::add_attribute(span, "rev").set_int_value(request.revision());
  } else if (path == "/etcdserverpb.Lease/LeaseGrant") {
    span.set_name("lease_grant");
    etcdserverpb::LeaseGrantRequest request;
    node::parse(request, bytes);
    node::add_attribute(span, "id").set_int_value(request.id());
    node::add_attribute(span, "ttl").set_int_value(request.ttl());
  } else if (path == "/etcdserverpb.Lease/LeaseRevoke") {
    span.set_name("lease_revoke");
    etcdserverpb::LeaseRevokeRequest request;
    node::parse(request, bytes);
    node::add_attribute(span, "id").set_int_value(request.id());
  } else {
    return false;
  }
  return true;
}

}  // namespace etcd
