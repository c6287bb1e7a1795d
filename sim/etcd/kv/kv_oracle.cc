#include "sim/etcd/kv/kv_oracle.h"

#include <algorithm>
#include <utility>

#include "core/api/kv.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/api/short_text.h"
#include "core/base/assert.h"
#include "core/base/text.h"
#include "core/etcd/errors.h"
#include "core/node/parse.h"
#include "core/replica/command.h"
#include "sim/etcd/model/alarm_rules.h"
#include "sim/etcd/model/difference.h"
#include "sim/etcd/model/hash_model.h"
#include "sim/etcd/model/txn_model.h"
#include "sim/etcd/text/answer_text.h"
#include "sim/exemptions.h"
#include "sim/node/client/outcome.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

constexpr std::size_t kAnswerShownBytes = 600;  // of a message in a verdict

KeyValues to_wire(const std::vector<ModelKeyValue>& kvs) {
  KeyValues out;
  for (const ModelKeyValue& kv : kvs) *out.Add() = to_wire(kv);
  return out;
}

// What a request gets that is not in order.
bool may_be_programs_fault(rpc::StatusCode code) {
  return code == rpc::StatusCode::invalid_argument || code == rpc::StatusCode::not_found || code == rpc::StatusCode::failed_precondition;
}

std::string_view words_of(ModelRefusal why) {
  if (why == ModelRefusal::access) return "the user lacked permission";
  if (why == ModelRefusal::alarm) return "an active alarm forbade it";
  if (why == ModelRefusal::key) return "it uses ignore_value or ignore_lease on a missing key";
  return why == ModelRefusal::revision ? "it reads a compacted or future revision" : "it names a lease that does not exist";
}

using node::parse;

bool is_move_error(const rpc::Status& status) {
  using ::etcd::ErrorId;
  return status == ::etcd::to_status(ErrorId::not_leader) || status == ::etcd::to_status(ErrorId::bad_leader_transferee) ||
         status == ::etcd::to_status(ErrorId::leader_transfer_too_long);
}

}  // namespace

// --- the log ----------------------------------------------------------------------------------------

void KvOracle::on_committed(const base::Entry& entry) {
  ASSERT(entry.id.index.value() == positions_.size() + 1);
  newest_refusal_ = {};
  if (entry.kind == base::EntryKind::command) on_command(entry);
  positions_.push_back({model_.revision(), model_.compacted()});
}

std::optional<ModelPosition> KvOracle::position(base::LogIndex index) const {
  if (index == base::LogIndex()) return ModelPosition();
  if (index.value() > positions_.size()) return std::nullopt;
  return positions_[index.value() - 1];
}

std::string KvOracle::fault_in(const StoredRows& rows, base::LogIndex applied, StoredRows::Removal removal) const {
  std::string wrong = rows.difference(model_, *position(applied), removal);
  if (wrong.empty()) wrong = rows.difference(leases_, applied);
  if (wrong.empty()) wrong = rows.difference(users_.at(applied));
  return wrong.empty() ? rows.difference(alarms_.at(applied)) : wrong;
}

void KvOracle::on_command(const base::Entry& entry) {
  const base::Result<replica::DecodedCommand> record = replica::decode_command(entry.bytes());
  if (!record) return findings_.safety(kName, "a committed entry is not a command record: " + record.error().detail);
  const std::optional<::etcd::CommandView> command = ::etcd::decode_command(record->bytes);
  if (!command) return findings_.safety(kName, "a committed command has an unknown kind");
  if (!is_foreign() && command->message.ends_with(kFieldOfLaterClients)) {
    return findings_.safety(kName, "a committed command has a field that no member knows");
  }
  bool is_read = true;
  if (command->kind == ::etcd::CommandKind::alarm) is_read = alarms_.replay(command->message, entry.id.index);
  const ModelNo alarmed = refused_by(alarms_, *command, is_read);
  newest_refusal_ = users_.replay({command->kind, command->message, ::etcd::author_of(record->requester)}, entry.id.index, model_, is_read);
  if (!is_read) return findings_.safety(kName, "a committed command cannot be parsed");
  if (alarmed) newest_refusal_ = alarmed;  // they come first (behaviour reference §2.1, gate 7)
  const std::int64_t before = model_.revision();
  newest_refusal_ ? on_committed_in_vain(*command, alarmed ? ModelRefusal::alarm : ModelRefusal::access) : replay(*command);
  if (is_foreign() && !alarmed) on_foreign_command(*command);
  if (listener_ == nullptr) return;
  ToldCommand& told = commands_.insert_or_assign(entry.id.index, ToldCommand{command->kind, std::string(command->message), {}}).first->second;
  if (model_.revision() > before) told.keys.assign(model_.changed_keys().begin(), model_.changed_keys().end());
}

void KvOracle::replay(const ::etcd::CommandView& command) {
  switch (command.kind) {
    case ::etcd::CommandKind::put: return on_committed_put(command.message);
    case ::etcd::CommandKind::txn: return on_committed_txn(command.message);
    case ::etcd::CommandKind::delete_range: {
      etcdserverpb::DeleteRangeRequest erase;
      if (!parse(erase, command.message)) return findings_.safety(kName, "a committed delete cannot be parsed");
      const std::int64_t deleted = model_.erase(erase.key(), erase.range_end());
      if (deleted > 0) erased_count_[model_.revision()] = deleted;
      return;
    }
    case ::etcd::CommandKind::compact: {
      etcdserverpb::CompactionRequest compaction;
      if (!parse(compaction, command.message)) return findings_.safety(kName, "a committed compaction cannot be parsed");
      model_.compact(compaction.revision());
      return;
    }
    case ::etcd::CommandKind::publish_member:
    case ::etcd::CommandKind::set_cluster_version:
    case ::etcd::CommandKind::raise_level:
    case ::etcd::CommandKind::alarm:
    case ::etcd::CommandKind::auth_enable:
    case ::etcd::CommandKind::auth_disable:
    case ::etcd::CommandKind::user_add:
    case ::etcd::CommandKind::user_delete:
    case ::etcd::CommandKind::user_change_password:
    case ::etcd::CommandKind::user_grant_role:
    case ::etcd::CommandKind::user_revoke_role:
    case ::etcd::CommandKind::role_add:
    case ::etcd::CommandKind::role_delete:
    case ::etcd::CommandKind::role_grant_permission:
    case ::etcd::CommandKind::role_revoke_permission:
    case ::etcd::CommandKind::login:
    case ::etcd::CommandKind::standby_step:  // only the scenario `standby` has a standby, and its own oracle
    case ::etcd::CommandKind::standby_control:
    case ::etcd::CommandKind::downgrade: return;
    case ::etcd::CommandKind::lease_grant:
    case ::etcd::CommandKind::lease_revoke:
    case ::etcd::CommandKind::lease_checkpoint: {
      const base::LogIndex index(positions_.size() + 1);
      if (!leases_.replay(command, index, model_)) findings_.safety(kName, "a committed lease command cannot be parsed");
      return;
    }
  }
}

// Of what writes without a put nobody can say whose it is.
void KvOracle::on_committed_in_vain(const ::etcd::CommandView& command, ModelRefusal why) {
  std::string value;
  etcdserverpb::PutRequest put;
  etcdserverpb::TxnRequest txn;
  if (command.kind == ::etcd::CommandKind::put && parse(put, command.message)) value = put.value();
  if (command.kind == ::etcd::CommandKind::txn && parse(txn, command.message)) value = first_value(txn);
  if (value.empty() || is_foreign() || values_of_services_.count(value) > 0) return;
  Write* const write = commit(value, "write", command.message);
  if (write == nullptr) return;
  write->revision = model_.revision();
  write->answer = std::unexpected<ModelRefusal>(why);
}

void KvOracle::on_foreign_command(const ::etcd::CommandView& command) {
  const bool is_put = command.kind == ::etcd::CommandKind::put;
  if (!is_put && command.kind != ::etcd::CommandKind::txn && command.kind != ::etcd::CommandKind::delete_range &&
      command.kind != ::etcd::CommandKind::compact) {
    return;  // of the members themselves
  }
  const std::string wrong = foreign_writes_.on_committed(command.message, is_put ? model_.revision() : 0);
  if (!wrong.empty()) findings_.safety(kName, "the write at log index " + std::to_string(positions_.size() + 1) + " " + wrong);
}

KvOracle::Write* KvOracle::commit(const std::string& value, std::string_view what, std::string_view message) {
  const auto known = writes_.find(value);
  const auto accuse_log = [&](const std::string& text) {
    Subject subject;
    if (known != writes_.end()) subject.operation = known->second.name;
    findings_.safety(kName, "the " + std::string(what) + " of value " + base::escaped(value.substr(0, 24)) + text, std::move(subject));
    return nullptr;
  };
  if (known == writes_.end()) return accuse_log(" in the log was sent by no client");
  Write& write = known->second;
  if (write.sent != message) return accuse_log(" in the log differs from what its client sent");
  if (write.fate == WriteFate::refused) return accuse_log(" took effect after its client received an error that rules this out");
  if (write.fate == WriteFate::committed) return accuse_log(" took effect twice");
  if (write.fate == WriteFate::unknown) ++counts_.resolved;
  write.fate = WriteFate::committed;
  write.index = base::LogIndex(positions_.size() + 1);
  return &write;
}

void KvOracle::on_committed_put(std::string_view message) {
  etcdserverpb::PutRequest put;
  if (!parse(put, message)) return findings_.safety(kName, "a committed put cannot be parsed");
  if (const Invalid wrong = invalid_in(put)) return findings_.safety(kName, "an invalid put was committed: " + wrong->message);
  const std::optional<ModelRefusal> refused = run_put(model_, put);
  if (is_foreign()) return;
  Write* const write = commit(put.value(), "put", message);
  if (write == nullptr) return;
  write->revision = model_.revision();
  write->has_changed = !refused;
  if (refused) write->answer = std::unexpected<ModelRefusal>(*refused);
}

void KvOracle::on_committed_txn(std::string_view message) {
  etcdserverpb::TxnRequest txn;
  if (!parse(txn, message)) return findings_.safety(kName, "a committed transaction cannot be parsed");
  if (const Invalid wrong = invalid_in(txn)) return findings_.safety(kName, "an invalid transaction was committed: " + wrong->message);
  const std::int64_t before = model_.revision();
  TxnAnswer answer = run_txn(model_, txn);
  const std::string value = is_foreign() ? std::string() : first_value(txn);
  if (value.empty() || values_of_services_.count(value) > 0) {  // nobody can say whose it is
    if (answer) answers_[std::string(message)].emplace(answer->SerializeAsString(), model_.revision() > before);
    else refusals_.emplace(message, answer.error());
    return;
  }
  Write* const write = commit(value, "transaction", message);
  if (write == nullptr) return;
  write->revision = model_.revision();
  write->has_changed = model_.revision() > before;
  write->answer = std::move(answer);
}

// --- the clients ------------------------------------------------------------------------------------

Request KvOracle::send(std::uint32_t client, std::uint32_t number, const KvOperation& operation) {
  ++counts_.sent;
  newest_[client] = {number, {}};
  if (listener_ != nullptr) listener_->on_asked({client, number}, to_text(operation));
  Request request = {client, number, operation, make_request(client, number, operation, model_, revealed_), revealed_, revealed_by_, compacted_, {}};
  if (listener_ != nullptr && request.wire.is_write) newest_[client].open = request.wire.bytes;
  if (request.wire.is_write && !request.wire.first_value.empty()) {
    Write write;
    write.name = {client, number};
    write.sent = request.wire.bytes;
    const bool is_new = writes_.emplace(request.wire.first_value, std::move(write)).second;
    ASSERT(is_new);  // each put of a plan has a value of its own
  }
  return request;
}

Request KvOracle::send(std::uint32_t client, std::uint32_t number, ForeignRequest foreign, std::string context) {
  ASSERT(is_foreign());
  ++counts_.sent;
  Request request = {client, number, std::move(foreign.operation), std::move(foreign.wire), revealed_, revealed_by_, compacted_, {}};
  request.context = std::move(context);
  newest_[client] = {number, {}};
  if (listener_ != nullptr) listener_->on_asked({client, number}, text_of(request));
  if (listener_ != nullptr && request.wire.is_write) newest_[client].open = request.wire.bytes;
  if (request.wire.is_write) foreign_writes_.on_sent(request.wire.bytes);
  return request;
}

std::string KvOracle::text_of(const Request& request) const {
  if (!is_foreign()) return to_text(request.operation);
  return (request.context.empty() ? "" : request.context + ": ") + request_words(request.wire.path, request.wire.bytes);
}

void KvOracle::accuse(const Request& request, const std::string& what, std::optional<OperationName> witness) {
  findings_.safety(kName, "client " + std::to_string(request.client) + ", operation " + std::to_string(request.number) + " (" +
                              text_of(request) + "): " + what,
                   Subject{OperationName{request.client, request.number}, {}, {}, witness});
}

std::optional<OperationName> KvOracle::asked_by(base::LogIndex index) const {
  for (const auto& write : writes_) {
    if (write.second.index == index) return write.second.name;
  }
  std::optional<OperationName> only;
  const auto command = commands_.find(index);
  if (command == commands_.end()) return std::nullopt;
  for (const auto& [client, asked] : newest_) {
    if (asked.open != command->second.message) continue;
    if (only) return std::nullopt;
    only = OperationName{client, asked.number};
  }
  return only;
}

const ToldCommand* KvOracle::command_at(base::LogIndex index) const {
  const auto command = commands_.find(index);
  return command == commands_.end() ? nullptr : &command->second;
}

std::optional<OperationName> KvOracle::newest_of(std::uint32_t client) const {
  const auto found = newest_.find(client);
  if (found == newest_.end()) return std::nullopt;
  return OperationName{client, found->second.number};
}

bool KvOracle::may_be_stale(const Request& request) const {
  if (stale_reads_ == StaleReads::nothing) return false;
  const KvOperation& operation = request.operation;
  if (operation.kind != OperationKind::txn) return operation.is_serializable || operation.kind == OperationKind::hash;
  // A transaction asks for it when each of its reads does, hence when it has none (behaviour reference §3.1).
  const auto is_serializable = [](const KvOperation& one) { return one.kind == OperationKind::get && one.is_serializable; };
  return std::all_of(operation.success.begin(), operation.success.end(), is_serializable) &&
         std::all_of(operation.failure.begin(), operation.failure.end(), is_serializable);
}

ModelPosition KvOracle::first_at(std::int64_t revision) const {
  const auto first = std::lower_bound(positions_.begin(), positions_.end(), revision,
                                      [](const ModelPosition& one, std::int64_t than) { return one.revision < than; });
  return first == positions_.end() ? ModelPosition() : *first;
}

std::int64_t KvOracle::compacted_for(const Request& request, std::int64_t revision) const {
  const std::int64_t by_then = first_at(revision).compacted;
  return may_be_stale(request) ? by_then : std::max(by_then, request.compacted);
}

// Real time: what anybody had been told before this was sent must be in it.
bool KvOracle::reveal(const Request& request, std::int64_t revision, bool has_changed) {
  if (revision > model_.revision()) {
    accuse(request, "the response has revision " + std::to_string(revision) + ", but the latest committed revision is " + std::to_string(model_.revision()));
    return false;
  }
  if (!may_be_stale(request) && (revision < request.floor || (has_changed && revision == request.floor))) {
    accuse(request, "the response has revision " + std::to_string(revision) + ", although revision " +
                        std::to_string(request.floor) + " was visible before the request was sent", request.floor_by);
    return false;
  }
  if (revision > revealed_) {
    revealed_ = revision;
    revealed_by_ = OperationName{request.client, request.number};
  }
  return true;
}

void KvOracle::on_answer(const Request& request, std::string_view response) {
  if (listener_ != nullptr) {
    newest_[request.client].open.clear();
    listener_->on_ended({request.client, request.number}, OperationEnd::answered, answer_words(request.wire.path, response));
  }
  judge(request, response);
}

void KvOracle::judge(const Request& request, std::string_view response) {
  ++counts_.acknowledged;
  if (request.wire.invalid) return on_invalid(request, {});
  switch (request.operation.kind) {
    case OperationKind::put: return on_put(request, response);
    case OperationKind::get: return on_range(request, response);
    case OperationKind::erase: return on_erase(request, response);
    case OperationKind::txn: return on_txn(request, response);
    case OperationKind::compact: return on_compact(request, response);
    case OperationKind::hash: return on_hash(request, response);
    case OperationKind::move: return;  // who leads is not the clients' business
    case OperationKind::stream: ASSERT(false && "its answer comes in parts");
  }
}

void KvOracle::on_part(Request& request, std::string_view message) {
  if (request.wire.invalid) return on_invalid(request, {});
  if (const std::string wrong = request.stream.add(message); !wrong.empty()) accuse(request, wrong);
}

void KvOracle::on_end(const Request& request) {
  if (listener_ != nullptr) {
    const std::string merged = request.stream.merged().SerializeAsString();
    listener_->on_ended({request.client, request.number}, OperationEnd::answered, answer_words("/etcdserverpb.KV/Range", merged));
  }
  ++counts_.acknowledged;
  if (!request.stream.is_whole()) return accuse(request, "the stream ended with OK before its last message");
  check_range(request, request.stream.merged());
}

void KvOracle::on_put(const Request& request, std::string_view response) {
  etcdserverpb::PutResponse put;
  if (!parse(put, response)) return accuse(request, "the response cannot be parsed");
  const std::int64_t revision = put.header().revision();
  if (is_foreign()) {
    if (!foreign_writes_.is_put_at(revision, request.wire.bytes)) {
      return accuse(request, "the put was acknowledged at revision " + std::to_string(revision) + ", but in the log that revision belongs to another write, or to none");
    }
  } else {
    const Write& write = writes_.at(request.wire.first_value);
    if (write.fate != WriteFate::committed) {
      return accuse(request, "the put was acknowledged at revision " + std::to_string(revision) + ", but is not in the log");
    }
    if (!write.answer) {
      return accuse(request, "the put was acknowledged at revision " + std::to_string(revision) + ", but should have failed because " +
                                 std::string(words_of(write.answer.error())));
    }
    if (write.revision != revision) {
      return accuse(request, "the put was acknowledged at revision " + std::to_string(revision) + ", but took effect at " +
                                 std::to_string(write.revision));
    }
  }
  if (!reveal(request, revision, true) || !request.operation.prev_kv) return;
  const ModelRange before = model_.range(request.operation.key, "", revision - 1, 0);
  if (before.kvs.empty() == put.has_prev_kv()) return accuse(request, "the response has prev_kv for a new key, or lacks prev_kv for an existing key");
  if (put.has_prev_kv() && !equal(put.prev_kv(), to_wire(before.kvs[0]))) {
    accuse(request, "prev_kv is " + shown(put.prev_kv()) + " instead of " + shown(to_wire(before.kvs[0])));
  }
}

void KvOracle::on_range(const Request& request, std::string_view response) {
  etcdserverpb::RangeResponse range;
  if (!parse(range, response)) return accuse(request, "the response cannot be parsed");
  check_range(request, range);
}

etcdserverpb::RangeRequest KvOracle::range_asked(const Request& request) {
  etcdserverpb::RangeRequest asked;
  ASSERT(parse(asked, request.wire.bytes));
  if (request.wire.is_stream && !request.stream.is_one_message()) asked.clear_sort_target();
  return asked;
}

void KvOracle::check_range(const Request& request, const etcdserverpb::RangeResponse& range) {
  const std::int64_t revision = range.header().revision();
  if (!reveal(request, revision, false)) return;
  const std::int64_t at = request.wire.revision > 0 ? request.wire.revision : revision;
  if (at > revision) return accuse(request, "the member read revision " + std::to_string(at) + " from a store that was only at revision " + std::to_string(revision));
  const std::string where = " at revision " + std::to_string(at);
  if (at < compacted_for(request, revision)) {
    return accuse(request, "the read succeeded" + where + ", although the store was already compacted at " + std::to_string(compacted_for(request, revision)));
  }
  etcdserverpb::RangeResponse expected;
  fill_range(model_, range_asked(request), revision, expected);
  const std::string wrong = difference(range, expected);
  if (!wrong.empty()) accuse(request, "the response" + where + " does not match what was written: " + wrong);
}

// What came of a stream before it broke off: keys as they were at the revision that it names, or at one that it may
// have read.
void KvOracle::check_beginning(const Request& request) {
  const KeyValues& came = request.stream.merged().kvs();
  if (came.empty()) return;
  const etcdserverpb::RangeRequest asked = range_asked(request);
  const auto fits = [&](std::int64_t revision) {
    etcdserverpb::RangeResponse whole;
    fill_range(model_, asked, revision, whole);
    return came.size() <= whole.kvs_size() && std::equal(came.begin(), came.end(), whole.kvs().begin(), equal);
  };
  const bool has_revision = request.wire.revision > 0;
  const std::int64_t oldest = has_revision || may_be_stale(request) ? 1 : std::max<std::int64_t>(1, request.floor);
  for (std::int64_t revision = model_.revision(); revision >= oldest; --revision) {
    if (fits(revision)) return;
    if (has_revision) break;  // the same at all of them
  }
  accuse(request, "the part of the stream that arrived before it broke, " + std::to_string(came.size()) + " keys starting at " + shown(came.Get(0)) +
                      ", does not match what was written");
}

void KvOracle::on_hash(const Request& request, std::string_view response) {
  etcdserverpb::HashKVResponse hash;
  if (!parse(hash, response)) return accuse(request, "the response cannot be parsed");
  const std::int64_t revision = hash.header().revision();
  const std::int64_t at = hash.hash_revision();
  const std::int64_t compacted = hash.compact_revision();
  if (!reveal(request, revision, false)) return;
  const std::string what = "hash of revision " + std::to_string(at) + " in a store compacted at " + std::to_string(compacted);
  const bool is_asked_for = request.wire.revision > 0 ? at == request.wire.revision : at >= 1;
  if (!is_asked_for || at > revision) return accuse(request, "the response at revision " + std::to_string(revision) + " has the " + what);
  if (compacted > at || (compacted != -1 && !model_.was_compacted_at(compacted))) {
    return accuse(request, "the response has the " + what + ", but the store was never in that state");
  }
  // Of a compaction members remember the hash that they made when it came.
  const bool is_remembered = at > compacted && at <= model_.compacted() && model_.was_compacted_at(at);
  if (!is_remembered && compacted < compacted_for(request, revision)) {
    return accuse(request, "the response has the " + what + ", although the store was already compacted at " + std::to_string(compacted_for(request, revision)));
  }
  const std::uint32_t expected = hash_kv(model_, at, compacted);
  if (hash.hash() != expected) {
    if (has_damaged_store_() && findings_.exempt(Exemption::hash_of_damaged_store)) return;
    accuse(request, "the " + what + " is " + std::to_string(hash.hash()) + " instead of " + std::to_string(expected) +
                        ": the stored rows differ from what was written");
  }
}

void KvOracle::on_txn(const Request& request, std::string_view response) {
  etcdserverpb::TxnResponse txn;
  if (!parse(txn, response)) return accuse(request, "the response cannot be parsed");
  const std::int64_t revision = txn.header().revision();
  TxnAnswer expected;
  bool has_changed = false;
  if (!request.wire.is_write) {
    if (!reveal(request, revision, false)) return;
    etcdserverpb::TxnRequest asked;
    ASSERT(parse(asked, request.wire.bytes));
    expected = read_txn(model_, asked, {revision, compacted_for(request, revision)});
  } else if (!request.wire.first_value.empty()) {
    const Write& write = writes_.at(request.wire.first_value);
    if (write.fate != WriteFate::committed) return accuse(request, "the transaction was acknowledged, but is not in the log");
    expected = write.answer;
    has_changed = write.has_changed;
  }
  txn.mutable_header()->clear_cluster_id();
  txn.mutable_header()->clear_member_id();
  txn.mutable_header()->clear_raft_term();
  if (request.wire.is_write && request.wire.first_value.empty()) {
    const auto same = answers_.find(request.wire.bytes);
    const std::string shown = lockstep::detail::short_text(txn).substr(0, kAnswerShownBytes);
    if (same == answers_.end()) return accuse(request, "the transaction was acknowledged, but is not in the log: { " + shown + " }");
    const auto one = same->second.find(txn.SerializeAsString());
    if (one == same->second.end()) return accuse(request, "no identical transaction in the log produces the response { " + shown + " }");
    reveal(request, revision, one->second);
    return;
  }
  if (request.wire.is_write && !reveal(request, revision, has_changed)) return;
  if (!expected) return accuse(request, "the transaction succeeded, but should have failed because " + std::string(words_of(expected.error())));
  if (txn.SerializeAsString() == expected->SerializeAsString()) return;
  const std::string answered = answer_words(request.wire.path, txn.SerializeAsString());
  const std::string right = answer_words(request.wire.path, expected->SerializeAsString());
  if (answered != right) return accuse(request, "the client received: " + answered + "; expected: " + right);
  // They differ in what those words leave out.
  accuse(request, "the response is { " + lockstep::detail::short_text(txn).substr(0, kAnswerShownBytes) + " } instead of { " +
                      lockstep::detail::short_text(*expected).substr(0, kAnswerShownBytes) + " }");
}

void KvOracle::on_compact(const Request& request, std::string_view response) {
  etcdserverpb::CompactionResponse compaction;
  if (!parse(compaction, response)) return accuse(request, "the response cannot be parsed");
  if (!reveal(request, compaction.header().revision(), false)) return;
  if (!model_.was_compacted_at(request.wire.revision)) return accuse(request, "the compaction was acknowledged, but is not in the log");
  compacted_ = std::max(compacted_, request.wire.revision);
}

// A member that does not know how far it is has another store since.
void KvOracle::on_removed(const Request& request, std::int64_t cleared) {
  if ((cleared == 0 && findings_.exempt(Exemption::physical_compaction_unchecked)) || cleared >= request.wire.revision) return;
  accuse(request, "the physical compaction was acknowledged when the member had removed old rows only up to revision " + std::to_string(cleared));
}

void KvOracle::on_erase(const Request& request, std::string_view response) {
  etcdserverpb::DeleteRangeResponse erase;
  if (!parse(erase, response)) return accuse(request, "the response cannot be parsed");
  const std::int64_t revision = erase.header().revision();
  if (!reveal(request, revision, erase.deleted() > 0)) return;
  if (erase.deleted() == 0) {
    const ModelRange there = model_.range(request.operation.key, request.operation.range_end, revision, 0);
    if (there.count > 0) accuse(request, "the response reports no deletions at revision " + std::to_string(revision) + ", but the range held keys");
    return;
  }
  const auto erased = erased_count_.find(revision);
  if (erased == erased_count_.end() || erased->second != erase.deleted()) {
    return accuse(request, "the response reports that revision " + std::to_string(revision) + " deleted " + std::to_string(erase.deleted()) +
                               " keys, which does not match the log");
  }
  const ModelRange before = model_.range(request.operation.key, request.operation.range_end, revision - 1, 0);
  if (before.count != erase.deleted()) return accuse(request, "the number of deleted keys differs from the number of keys in the range");
  if (!request.operation.prev_kv) return;
  const std::string wrong = difference(erase.prev_kvs(), to_wire(before.kvs));
  if (!wrong.empty()) accuse(request, "prev_kvs is wrong: " + wrong);
}

// Of the revisions that anybody had been shown only a compacted one may be refused. But a member that lags does not know
// of it yet, and says so to whoever does not ask it to wait.
void KvOracle::on_out_of_range(const Request& request, const std::string& text) {
  ++counts_.refused;
  const bool is_of_future = text.find("future revision") != std::string::npos;
  if (is_of_future && may_be_stale(request) && request.wire.revision > 1) return;
  if (is_of_future && request.wire.revision > request.floor) return;
  if (request.operation.kind == OperationKind::compact) {
    if (request.wire.revision > model_.compacted()) accuse(request, "the request was rejected, but its revision is not compacted: " + text);
    return;
  }
  if (request.wire.is_write) return check_refused_write(request, ModelRefusal::revision, text);
  if (request.operation.kind == OperationKind::txn) return on_read_txn_refused(request, text);
  // A stream that has said something keeps to its revision, which may be overtaken; whatever else names none has no such excuse.
  const bool has_begun = !request.stream.merged().kvs().empty();
  std::int64_t oldest = request.wire.revision;
  if (has_begun && request.wire.revision == 0) {
    // A serializable stream may read from a member that lags. Only the keys that it has sent show how far that member was.
    oldest = may_be_stale(request) ? 1 : request.floor;
    for (const auto& kv : request.stream.merged().kvs()) oldest = std::max(oldest, kv.mod_revision());
  }
  if (oldest == 0 || oldest >= model_.compacted()) accuse(request, "the member rejected a revision that was already visible: " + text);
}

// Leases and keys are looked at when the log is applied: there it is certain whether this one was there.
void KvOracle::on_missing(const Request& request, ModelRefusal what, const std::string& text) {
  ++counts_.refused;
  if (!request.wire.is_write) return accuse(request, "the member returned an error that is impossible for this request: " + text);
  check_refused_write(request, what, text);
}

// `status` is what came in place of the refusal that it had to get.
void KvOracle::on_invalid(const Request& request, const rpc::Status& status) {
  const std::string came = status.code == rpc::StatusCode::ok ? "the request succeeded" : "the request failed with " + rpc::to_text(status);
  accuse(request, came + ", but should have been rejected with " + rpc::to_text(*request.wire.invalid));
}

void KvOracle::check_refused_write(const Request& request, ModelRefusal why, const std::string& text) {
  if (request.wire.first_value.empty()) {
    if (refusals_.count({request.wire.bytes, why}) == 0) accuse(request, "the request was rejected, but no identical request in the log fails for that reason: " + text);
    return;
  }
  const Write& write = writes_.at(request.wire.first_value);
  if (write.fate != WriteFate::committed) return accuse(request, "the request was rejected, but is not in the log: " + text);
  if (write.answer) return accuse(request, "the request was rejected, but took effect: " + text);
  const std::string right(words_of(write.answer.error()));
  if (write.answer.error() != why) accuse(request, "the request should have failed because " + right + ", but failed with: " + text);
}

// Some member stood where the path that it takes reads what is compacted.
void KvOracle::on_read_txn_refused(const Request& request, const std::string& text) {
  etcdserverpb::TxnRequest asked;
  ASSERT(parse(asked, request.wire.bytes));
  const bool is_right = std::any_of(positions_.begin(), positions_.end(), [&](const ModelPosition& one) {
    return (one.revision >= request.floor || may_be_stale(request)) && !read_txn(model_, asked, one);
  });
  if (!is_right) accuse(request, "the request was rejected, but reads no compacted revision: " + text);
}

void KvOracle::on_error(const Request& request, const rpc::Status& status) {
  tell_error(request, status, meaning_of(status));
  judge_error(request, status);
}

void KvOracle::on_forbidden(const Request& request, const rpc::Status& status) {
  tell_error(request, status, ErrorMeaning::forbidden);
  check_beginning(request);
  judge_forbidden(request, rpc::to_text(status));
}

void KvOracle::tell_error(const Request& request, const rpc::Status& status, ErrorMeaning meaning) {
  if (listener_ != nullptr) {
    newest_[request.client].open.clear();
    const bool is_open = meaning == ErrorMeaning::unknown && request.operation.kind != OperationKind::move;
    listener_->on_ended({request.client, request.number}, is_open ? OperationEnd::unknown : OperationEnd::refused, rpc::to_text(status));
  }
}

void KvOracle::judge_forbidden(const Request& request, const std::string& text) {
  ++counts_.refused;
  if (!users_.was_enabled()) return accuse(request, "the member returned an error that is impossible for this request: " + text);
  const auto known = request.wire.is_write ? writes_.find(request.wire.first_value) : writes_.end();
  if (known == writes_.end()) return;
  Write& write = known->second;
  if (write.fate != WriteFate::committed) write.fate = WriteFate::refused;
  else if (write.answer || write.answer.error() != ModelRefusal::access) accuse(request, "the request was rejected, but the user has permission: " + text);
}

void KvOracle::judge_error(const Request& request, const rpc::Status& status) {
  const std::string text = rpc::to_text(status);
  const auto known = request.wire.is_write ? writes_.find(request.wire.first_value) : writes_.end();
  check_beginning(request);
  if (request.operation.kind == OperationKind::move && is_move_error(status) && findings_.exempt(Exemption::move_leader_error)) {
    ++counts_.refused;
    return;
  }
  if (alarms_.was_active(etcdserverpb::CORRUPT) && status == ::etcd::to_status(::etcd::ErrorId::corrupt)) return on_corrupt(request, text);
  const ErrorMeaning meaning = strict_meaning_of(status);
  // A member that is busy, or does not know the caller, says so before it looks at the request.
  const bool has_looked = meaning != ErrorMeaning::unknown && meaning != ErrorMeaning::refused && meaning != ErrorMeaning::forbidden;
  if (request.wire.invalid && has_looked) {
    ++counts_.refused;
    ++counts_.invalid;
    if (status != *request.wire.invalid) on_invalid(request, status);
    return;
  }
  if (!is_foreign() && status == ::etcd::to_status(::etcd::ErrorId::key_not_found)) return on_missing(request, ModelRefusal::key, text);
  switch (meaning) {
    case ErrorMeaning::out_of_range: return on_out_of_range(request, text);
    case ErrorMeaning::no_lease: return on_missing(request, ModelRefusal::lease, text);
    case ErrorMeaning::forbidden: return judge_forbidden(request, text);
    case ErrorMeaning::unknown: {
      ++counts_.unknown;
      if (known == writes_.end()) return;
      if (known->second.fate == WriteFate::open) known->second.fate = WriteFate::unknown;
      else ++counts_.resolved;
      return;
    }
    case ErrorMeaning::refused: {
      ++counts_.refused;
      if (is_foreign()) return on_foreign_refused(request, text);
      if (known == writes_.end()) return;
      const Write& write = known->second;
      const bool is_alarmed = write.fate == WriteFate::committed && !write.answer && write.answer.error() == ModelRefusal::alarm;
      if (write.fate != WriteFate::committed) known->second.fate = WriteFate::refused;
      else if (!is_alarmed) accuse(request, "the request was rejected, but took effect: " + text);
      return;
    }
    case ErrorMeaning::not_allowed: {
      if (!is_foreign() || !may_be_programs_fault(status.code)) return accuse(request, "the member returned an error that is impossible for this request: " + text);
      ++counts_.refused;
      return on_foreign_refused(request, text);
    }
  }
}

void KvOracle::on_corrupt(const Request& request, const std::string& text) {
  ++counts_.refused;
  if (!request.wire.is_write && request.operation.kind != OperationKind::compact) return accuse(request, "the member returned an error that is impossible for this request: " + text);
  if (!request.wire.first_value.empty()) check_refused_write(request, ModelRefusal::alarm, text);
}

void KvOracle::on_foreign_refused(const Request& request, const std::string& text) {
  if (!request.wire.is_write) return;
  const std::string wrong = foreign_writes_.on_refused(request.wire.bytes);
  if (!wrong.empty()) accuse(request, wrong + ": " + text);
}

}  // namespace sim::etcd
