#include "sim/etcd/text/answer_text.h"

#include <algorithm>

#include "core/api/cluster.pb.h"
#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"
#include "core/api/lock.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/base/ids.h"
#include "core/base/text.h"
#include "sim/etcd/text/message_bytes.h"
#include "sim/etcd/text/request_text.h"
#include "sim/etcd/text/watch_text.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

constexpr std::size_t kValueShownBytes = 16;  // of a value: unique values say at their beginning whose they are
constexpr int kShownKeys = 3;

std::string decimal(std::int64_t value) { return std::to_string(value); }
std::string counted(std::int64_t count, std::string_view what) { return decimal(count) + " " + std::string(what) + (count == 1 ? "" : "s"); }

std::string key_words(const mvccpb::KeyValue& kv) {
  std::string out = base::escaped(kv.key());
  if (!kv.value().empty()) out += " = \"" + base::escaped(kv.value().substr(0, kValueShownBytes)) + (kv.value().size() > kValueShownBytes ? "…\"" : "\"");
  return out + " (mod revision " + decimal(kv.mod_revision()) + (kv.lease() == 0 ? ")" : ", lease " + decimal(kv.lease()) + ")");
}

template <typename Keys>
std::string keys_words(const Keys& kvs) {
  std::string out;
  for (int i = 0; i < std::min(kvs.size(), kShownKeys); ++i) out += (i == 0 ? ": " : ", ") + key_words(kvs.Get(i));
  return out + (kvs.size() > kShownKeys ? ", …" : "");
}

std::string range_words(const etcdserverpb::RangeResponse& range) {
  const std::string where = range.has_header() ? " at revision " + decimal(range.header().revision()) : std::string();
  if (range.kvs_size() == 0 && range.count() == 0) return "no keys" + where;
  return counted(std::max<std::int64_t>(range.count(), range.kvs_size()), "key") + where + keys_words(range.kvs());
}

std::string done(const etcdserverpb::ResponseHeader& header) { return "done, revision " + decimal(header.revision()); }

std::string txn_words(const etcdserverpb::TxnResponse& txn);

std::string part_words(const etcdserverpb::ResponseOp& part) {
  switch (part.response_case()) {
    case etcdserverpb::ResponseOp::kResponseRange: return range_words(part.response_range());
    case etcdserverpb::ResponseOp::kResponsePut: return "put";
    case etcdserverpb::ResponseOp::kResponseDeleteRange: return "deleted " + decimal(part.response_delete_range().deleted());
    case etcdserverpb::ResponseOp::kResponseTxn: return txn_words(part.response_txn());
    case etcdserverpb::ResponseOp::RESPONSE_NOT_SET: break;
  }
  return "nothing";
}

std::string txn_words(const etcdserverpb::TxnResponse& txn) {
  std::string out = txn.succeeded() ? "took `then`" : "took `else`";
  if (txn.has_header() && txn.header().revision() != 0) out += ", revision " + decimal(txn.header().revision());
  for (int i = 0; i < std::min(txn.responses_size(), kShownKeys); ++i) out += (i == 0 ? ": " : "; ") + part_words(txn.responses(i));
  return out + (txn.responses_size() > kShownKeys ? "; …" : "");
}

std::string lease_words(std::int64_t id) { return "lease " + decimal(id); }

std::string time_words(const etcdserverpb::LeaseTimeToLiveResponse& time) {
  if (time.ttl() < 0 && time.grantedttl() == 0) return lease_words(time.id()) + " not found";
  std::string out = "TTL " + decimal(time.ttl()) + " s of " + decimal(time.grantedttl()) + " s";
  for (int i = 0; i < std::min(time.keys_size(), kShownKeys); ++i) out += (i == 0 ? ": " : ", ") + base::escaped(time.keys(i));
  return out + (time.keys_size() > kShownKeys ? ", …" : "");
}

std::string leases_words(const etcdserverpb::LeaseLeasesResponse& all) {
  std::string out = all.leases_size() == 0 ? "no leases" : counted(all.leases_size(), "lease");
  for (int i = 0; i < std::min(all.leases_size(), kShownKeys); ++i) out += (i == 0 ? ": " : ", ") + decimal(all.leases(i).id());
  return out + (all.leases_size() > kShownKeys ? ", …" : "");
}

std::string member_words(std::uint64_t id) { return base::to_text(base::MemberId(id)); }

template <typename Response>
std::string members_words(const Response& response) {
  std::string out = "members:";
  for (const etcdserverpb::Member& member : response.members()) {
    const std::string name = member.name().empty() ? (member.peerurls_size() > 0 ? member.peerurls(0) : "?") : member.name();
    out += (out.back() == ':' ? " " : ", ") + name + (member.islearner() ? " (learner)" : "");
  }
  return out;
}

}  // namespace

std::string request_words(std::string_view path, std::string_view message) {
  using namespace etcdserverpb;
  if (path == "/etcdserverpb.KV/Put") return words_in<PutRequest>(message, [](const auto& m) { return to_text(m); });
  if (path == "/etcdserverpb.KV/Range") return words_in<RangeRequest>(message, [](const auto& m) { return to_text(m); });
  if (path == "/etcdserverpb.KV/RangeStream") return words_in<RangeRequest>(message, [](const auto& m) { return "stream of: " + to_text(m); });
  if (path == "/etcdserverpb.KV/Txn") return words_in<TxnRequest>(message, [](const auto& m) { return to_text(m); });
  if (path == "/etcdserverpb.KV/DeleteRange") {
    return words_in<DeleteRangeRequest>(message, [](const auto& m) {
      return "delete " + base::escaped(m.key()) + (m.range_end().empty() ? "" : ".." + base::escaped(m.range_end()));
    });
  }
  if (path == "/etcdserverpb.KV/Compact") {
    return words_in<CompactionRequest>(message, [](const auto& m) { return "compact to revision " + decimal(m.revision()); });
  }
  if (path == "/etcdserverpb.Maintenance/HashKV") {
    return words_in<HashKVRequest>(message, [](const auto& m) { return "hash the keys at revision " + decimal(m.revision()); });
  }
  if (path == "/etcdserverpb.Maintenance/MoveLeader") {
    return words_in<MoveLeaderRequest>(message, [](const auto& m) { return "transfer leadership to " + member_words(m.targetid()); });
  }
  if (path == "/etcdserverpb.Lease/LeaseGrant") {
    return words_in<LeaseGrantRequest>(message, [](const auto& m) {
      return "grant " + (m.id() == 0 ? "a lease" : lease_words(m.id())) + " for " + decimal(m.ttl()) + " s";
    });
  }
  if (path == "/etcdserverpb.Lease/LeaseRevoke") {
    return words_in<LeaseRevokeRequest>(message, [](const auto& m) { return "revoke " + lease_words(m.id()); });
  }
  if (path == "/etcdserverpb.Lease/LeaseKeepAlive") {
    return words_in<LeaseKeepAliveRequest>(message, [](const auto& m) { return "renew " + lease_words(m.id()); });
  }
  if (path == "/etcdserverpb.Lease/LeaseTimeToLive") {
    return words_in<LeaseTimeToLiveRequest>(message, [](const auto& m) {
      return "get the TTL of " + lease_words(m.id()) + (m.keys() ? " and its attached keys" : "");
    });
  }
  if (path == "/etcdserverpb.Lease/LeaseLeases") return "list leases";
  if (path == "/v3lockpb.Lock/Lock") {
    return words_in<v3lockpb::LockRequest>(message, [](const auto& m) { return "lock " + base::escaped(m.name()) + " with " + lease_words(m.lease()); });
  }
  if (path == "/v3lockpb.Lock/Unlock") return words_in<v3lockpb::UnlockRequest>(message, [](const auto& m) { return "unlock " + base::escaped(m.key()); });
  if (path == "/etcdserverpb.Cluster/MemberList") return "list members";
  if (path == "/etcdserverpb.Cluster/MemberAdd") {
    return words_in<MemberAddRequest>(message, [](const auto& m) {
      return std::string("add a ") + (m.islearner() ? "learner" : "voter") + (m.peerurls_size() > 0 ? " at " + m.peerurls(0) : "");
    });
  }
  if (path == "/etcdserverpb.Cluster/MemberRemove") return words_in<MemberRemoveRequest>(message, [](const auto& m) { return "remove member " + member_words(m.id()); });
  if (path == "/etcdserverpb.Cluster/MemberPromote") {
    return words_in<MemberPromoteRequest>(message, [](const auto& m) { return "promote member " + member_words(m.id()); });
  }
  if (path == "/etcdserverpb.Watch/Watch") return words_in<WatchRequest>(message, [](const auto& m) { return to_text(m); });
  return {};
}

std::string answer_words(std::string_view path, std::string_view message) {
  using namespace etcdserverpb;
  if (path == "/etcdserverpb.KV/Put") {
    return words_in<PutResponse>(message, [](const auto& m) { return done(m.header()) + (m.has_prev_kv() ? "; previous value: " + key_words(m.prev_kv()) : ""); });
  }
  if (path == "/etcdserverpb.KV/Range") return words_in<RangeResponse>(message, range_words);
  if (path == "/etcdserverpb.KV/RangeStream") return words_in<RangeStreamResponse>(message, [](const auto& m) { return range_words(m.range_response()); });
  if (path == "/etcdserverpb.KV/Txn") return words_in<TxnResponse>(message, txn_words);
  if (path == "/etcdserverpb.KV/DeleteRange") {
    return words_in<DeleteRangeResponse>(message, [](const auto& m) { return "deleted " + counted(m.deleted(), "key") + ", revision " + decimal(m.header().revision()); });
  }
  if (path == "/etcdserverpb.KV/Compact") return words_in<CompactionResponse>(message, [](const auto& m) { return done(m.header()); });
  if (path == "/etcdserverpb.Maintenance/HashKV") {
    return words_in<HashKVResponse>(message, [](const auto& m) {
      return "hash " + std::to_string(m.hash()) + " of revision " + decimal(m.hash_revision()) + ", at revision " + decimal(m.header().revision());
    });
  }
  if (path == "/etcdserverpb.Maintenance/MoveLeader") return "done";
  if (path == "/etcdserverpb.Lease/LeaseGrant") {
    return words_in<LeaseGrantResponse>(message, [](const auto& m) { return lease_words(m.id()) + " for " + decimal(m.ttl()) + " s"; });
  }
  if (path == "/etcdserverpb.Lease/LeaseRevoke") return words_in<LeaseRevokeResponse>(message, [](const auto& m) { return done(m.header()); });
  if (path == "/etcdserverpb.Lease/LeaseKeepAlive") {
    return words_in<LeaseKeepAliveResponse>(message, [](const auto& m) {
      return m.ttl() == 0 ? lease_words(m.id()) + " not found" : lease_words(m.id()) + " renewed for " + decimal(m.ttl()) + " s";
    });
  }
  if (path == "/etcdserverpb.Lease/LeaseTimeToLive") return words_in<LeaseTimeToLiveResponse>(message, time_words);
  if (path == "/etcdserverpb.Lease/LeaseLeases") return words_in<LeaseLeasesResponse>(message, leases_words);
  if (path == "/v3lockpb.Lock/Lock") return words_in<v3lockpb::LockResponse>(message, [](const auto& m) { return "locked by " + base::escaped(m.key()); });
  if (path == "/v3lockpb.Lock/Unlock") return words_in<v3lockpb::UnlockResponse>(message, [](const auto& m) { return done(m.header()); });
  if (path == "/etcdserverpb.Cluster/MemberList") return words_in<MemberListResponse>(message, members_words<MemberListResponse>);
  if (path == "/etcdserverpb.Cluster/MemberAdd") return words_in<MemberAddResponse>(message, members_words<MemberAddResponse>);
  if (path == "/etcdserverpb.Cluster/MemberRemove") return words_in<MemberRemoveResponse>(message, members_words<MemberRemoveResponse>);
  if (path == "/etcdserverpb.Watch/Watch") return words_in<WatchResponse>(message, [](const auto& m) { return to_text(m); });
  if (path == "/etcdserverpb.Cluster/MemberPromote") return words_in<MemberPromoteResponse>(message, members_words<MemberPromoteResponse>);
  return {};
}

}  // namespace sim::etcd
