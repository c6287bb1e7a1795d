#include "apps/lockstep/flight/staged_requests.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"
#include "core/api/watch.pb.h"
#include "core/base/text.h"
#include "sim/etcd/kv/operation.h"
#include "sim/etcd/lease/lease_plan.h"
#include "sim/etcd/watch/watch_plan.h"

namespace lockstep {

namespace {

namespace pb = etcdserverpb;
using sim::etcd::KvOperation;
using sim::etcd::LeaseLine;
using sim::etcd::LeaseLineKind;
using sim::etcd::OperationKind;

constexpr std::uint32_t kKvClients = 32;  // a simulated client has one request in flight
constexpr std::uint32_t kWatchClients = 4;
constexpr std::int64_t kStagedTtlMax = 30;  // seconds: a run is not much longer

// Parses as much as the bytes contain, since they may be truncated.
template <typename Message>
Message parsed_as(const flight::Note& note) {
  Message message;
  static_cast<void>(message.ParsePartialFromString(note.bytes));
  return message;
}

class RequestStager {
 public:
  explicit RequestStager(bool spells_keys_in_hex) : spells_keys_in_hex_(spells_keys_in_hex) {}

  void on_answer(std::uint64_t member, const flight::Note& note) {
    revision_ = std::max(revision_, parsed_as<pb::CompactionResponse>(note).header().revision());  // every response starts with its header
    if (const auto grant = grants_.extract({member, note.other, note.index}))
      leases_[parsed_as<pb::LeaseGrantResponse>(note).id()] = grant.mapped();
    if (const auto call = busy_.extract({member, note.other, note.index})) is_busy_[call.mapped()] = false;
  }

  void on_request(std::uint64_t member, const flight::Note& note, base::Duration at) {
    at_ = at;
    call_ = {member, note.other, note.index};
    const std::string method = note.path.substr(note.path.rfind('/') + 1);
    if (!stage_lease(method, note) && !stage_kv(method, note) && !(method == "Watch" && stage_watch(note))) ++staged_.left_out[method];
  }

  bool has_met_odd_key() const { return has_met_odd_key_; }
  flight::StagedRequests take() {
    std::stable_sort(staged_.operations.begin(), staged_.operations.end(),
                     [](const auto& a, const auto& b) { return a.client < b.client; });
    return std::move(staged_);
  }

 private:
  using CallName = std::tuple<std::uint64_t, std::uint64_t, std::uint64_t>;
  enum class Role : std::uint8_t { kv, watch, lease };

  sim::OperationName add(Role role, std::uint64_t which, std::string what) {
    const auto [client, is_new] = clients_.emplace(std::pair(role, which), sim::OperationName{staged_.clients, 0});
    if (is_new) ++staged_.clients;
    staged_.operations.push_back({client->second.client, client->second.number, at_, std::move(what)});
    return {client->second.client, client->second.number++};
  }

  // Returns the key as a trace word. It must be neither a keyword nor a key of the client that fills the store.
  std::string key_of(const std::string& key) {
    const auto is_plain = [](char letter) {
      return letter > ' ' && letter < 0x7f && std::string_view("[];=*<>\"").find(letter) == std::string_view::npos;
    };
    if (key.empty()) return key;
    if (key == std::string_view("\0", 1)) return "!";  // before all others
    has_met_odd_key_ = has_met_odd_key_ || !std::ranges::all_of(key, is_plain) || key.front() == sim::etcd::kFillingKey;
    if (!spells_keys_in_hex_) return key;
    return "k" + base::to_hex(key);
  }
  std::string end_of(const std::string& end) { return end == std::string_view("\0", 1) ? end : key_of(end); }
  std::int64_t back_to(std::int64_t revision) const { return revision <= 0 ? -1 : std::max<std::int64_t>(revision_ - revision, 0); }

  KvOperation on_keys(OperationKind kind, const std::string& key = "", const std::string& end = "") {
    KvOperation operation;
    operation.kind = kind;
    operation.key = key_of(key);
    operation.range_end = end_of(end);
    return operation;
  }
  KvOperation staged(const pb::PutRequest& put) {
    KvOperation operation = on_keys(OperationKind::put, put.key());
    operation.value_bytes = put.value().size();
    operation.prev_kv = put.prev_kv();
    return operation;
  }
  KvOperation staged(const pb::DeleteRangeRequest& erase) {
    KvOperation operation = on_keys(OperationKind::erase, erase.key(), erase.range_end());
    operation.prev_kv = erase.prev_kv();
    return operation;
  }
  KvOperation staged(const pb::RangeRequest& range, OperationKind kind = OperationKind::get) {
    KvOperation operation = on_keys(kind, range.key(), range.range_end());
    operation.back = back_to(range.revision());
    operation.limit = range.limit();
    operation.is_serializable = range.serializable();
    operation.keys_only = range.keys_only();
    operation.count_only = range.count_only();
    operation.is_descending = range.sort_order() == pb::RangeRequest::DESCEND;
    if (pb::RangeRequest::SortTarget_IsValid(range.sort_target())) operation.sort_target = range.sort_target();
    return operation;
  }
  KvOperation staged(const pb::CompactionRequest& compaction) {
    KvOperation operation = on_keys(OperationKind::compact);
    operation.back = std::max<std::int64_t>(back_to(compaction.revision()), 0);
    operation.is_physical = compaction.physical();
    return operation;
  }
  KvOperation staged(const pb::RequestOp& one) {
    if (one.has_request_put()) return staged(one.request_put());
    if (one.has_request_range()) return staged(one.request_range());
    return one.has_request_delete_range() ? staged(one.request_delete_range()) : staged(one.request_txn());
  }
  // The run has different revisions and values, so a compare on either uses what the client last saw.
  KvOperation staged(const pb::TxnRequest& txn) {
    using sim::etcd::CompareRelation;
    constexpr CompareRelation kRelations[] = {CompareRelation::equal, CompareRelation::greater, CompareRelation::less,
                                              CompareRelation::not_equal};
    KvOperation operation = on_keys(OperationKind::txn);
    for (const pb::Compare& one : txn.compare()) {
      if (!pb::Compare::CompareTarget_IsValid(one.target()) || !pb::Compare::CompareResult_IsValid(one.result())) continue;
      const bool is_as_seen =
          one.target() == pb::Compare::VALUE || one.create_revision() != 0 || one.mod_revision() != 0 || one.lease() != 0;
      operation.compares.push_back({key_of(one.key()), end_of(one.range_end()), static_cast<sim::etcd::CompareTarget>(one.target()),
                                    kRelations[one.result()], is_as_seen ? -1 : one.version()});
    }
    for (const pb::RequestOp& one : txn.success()) operation.success.push_back(staged(one));
    for (const pb::RequestOp& one : txn.failure()) operation.failure.push_back(staged(one));
    return operation;
  }

  // Calls that overlapped go to different clients, and those that followed each other to the same one.
  bool stage_kv(const std::string& method, const flight::Note& note) {
    std::string line;
    if (method == "Put") line = to_text(staged(parsed_as<pb::PutRequest>(note)));
    if (method == "Range") line = to_text(staged(parsed_as<pb::RangeRequest>(note)));
    if (method == "RangeStream") line = to_text(staged(parsed_as<pb::RangeRequest>(note), OperationKind::stream));
    if (method == "DeleteRange") line = to_text(staged(parsed_as<pb::DeleteRangeRequest>(note)));
    if (method == "Txn") line = to_text(staged(parsed_as<pb::TxnRequest>(note)));
    if (method == "Compact") line = to_text(staged(parsed_as<pb::CompactionRequest>(note)));
    if (method == "HashKV") line = to_text(on_keys(OperationKind::hash));
    if (!sim::etcd::parse_operation(line)) return false;
    const auto idle = static_cast<std::size_t>(std::find(is_busy_.begin(), is_busy_.end(), false) - is_busy_.begin());
    const std::size_t which = idle < kKvClients ? idle : staged_.operations.size() % kKvClients;
    is_busy_[busy_[call_] = which] = true;
    add(Role::kv, which, std::move(line));
    return true;
  }

  bool stage_watch(const flight::Note& note) {
    const auto request = parsed_as<pb::WatchRequest>(note);
    if (request.has_cancel_request()) return false;
    sim::etcd::WatchLine line;
    if (const pb::WatchCreateRequest& create = request.create_request(); request.has_create_request()) {
      line = {.kind = sim::etcd::WatchLineKind::create,
              .key = create.key().empty() ? "!" : key_of(create.key()),
              .range_end = end_of(create.range_end()),
              .prev_kv = create.prev_kv(),
              .fragment = create.fragment(),
              .progress_notify = create.progress_notify()};
      if (create.start_revision() > 0) line.from = create.start_revision() - revision_;
      for (const int filter : create.filters()) (filter == pb::WatchCreateRequest::NOPUT ? line.no_puts : line.no_deletes) = true;
    }
    if (!sim::etcd::parse_watch_line(to_text(line))) return false;
    add(Role::watch, note.other % kWatchClients, to_text(line));
    return true;
  }

  sim::OperationName add_lease(const LeaseLine& line) { return add(Role::lease, 0, to_text(line)); }
  // A lease from before the staged period is granted at its first use.
  sim::OperationName lease_of(std::int64_t id) {
    if (!leases_.contains(id)) leases_[id] = add_lease({.kind = LeaseLineKind::grant, .ttl = kStagedTtlMax});
    return leases_[id];
  }
  bool stage_lease(const std::string& method, const flight::Note& note) {
    const auto named = [&] { return lease_of(parsed_as<pb::LeaseRevokeRequest>(note).id()); };  // all three begin with the id
    if (method == "LeaseGrant") {
      grants_[call_] = add_lease(
          {.kind = LeaseLineKind::grant, .ttl = std::clamp<std::int64_t>(parsed_as<pb::LeaseGrantRequest>(note).ttl(), 1, kStagedTtlMax)});
    } else if (method == "LeaseRevoke" || method == "LeaseKeepAlive") {
      add_lease({method == "LeaseRevoke" ? LeaseLineKind::revoke : LeaseLineKind::keep, named()});
    } else if (method == "LeaseTimeToLive") {
      add_lease({.kind = LeaseLineKind::look, .lease = named(), .keys = parsed_as<pb::LeaseTimeToLiveRequest>(note).keys()});
    } else if (method == "LeaseLeases") {
      add_lease({LeaseLineKind::list});
    } else if (const auto put = method == "Put" ? parsed_as<pb::PutRequest>(note) : pb::PutRequest();
               put.lease() != 0 && !put.key().empty()) {
      add_lease({.kind = LeaseLineKind::put, .lease = lease_of(put.lease()), .key = key_of(put.key()), .value_bytes = put.value().size()});
    } else {
      return false;
    }
    return true;
  }

  const bool spells_keys_in_hex_;
  bool has_met_odd_key_ = false;
  flight::StagedRequests staged_;
  base::Duration at_{};                                                   // the time of the request that is being staged
  CallName call_;                                                         // the name of the same request
  std::int64_t revision_ = 1;                                             // the newest that a client received
  std::map<std::pair<Role, std::uint64_t>, sim::OperationName> clients_;  // with the next number of each
  std::vector<bool> is_busy_ = std::vector<bool>(kKvClients);
  std::map<CallName, std::size_t> busy_;
  std::map<CallName, sim::OperationName> grants_;  // awaiting their response
  std::map<std::int64_t, sim::OperationName> leases_;
};

}  // namespace

flight::StagedRequests stage_requests(const std::vector<flight::IncidentLog>& incident_logs, std::int64_t from, base::Duration begin) {
  std::vector<std::pair<std::uint64_t, const flight::Note*>> notes;
  for (const flight::IncidentLog& one : incident_logs) {
    for (const flight::Note& note : one.notes) notes.emplace_back(one.self, &note);
  }
  std::stable_sort(notes.begin(), notes.end(), [](const auto& a, const auto& b) { return a.second->at < b.second->at; });
  const auto stage = [&](bool spells_keys_in_hex) {
    RequestStager stager(spells_keys_in_hex);
    for (const auto& [member, note] : notes) {
      if (note->kind == flight::Note::Kind::answer || note->kind == flight::Note::Kind::status) stager.on_answer(member, *note);
      if (note->kind == flight::Note::Kind::request && note->at >= from)
        stager.on_request(member, *note, begin + base::Duration(note->at - from));
    }
    return stager;
  };
  RequestStager by_names = stage(false);
  return by_names.has_met_odd_key() ? stage(true).take() : by_names.take();
}

}  // namespace lockstep
