// sim/etcd/kv/kv_oracle.h: strict serializability of the key-value service, by revision.
//
// Every write that took effect stands in the committed log, which the model replays; an answer names its
// revision, so there is nothing to search for. An answer is right when
//   - a write's revision is the one at which the model has exactly that write, and it lies above every
//     revision that was revealed before the request was sent (real time);
//   - a read says what the model says at the revision that it names, and that revision is not below any that
//     was revealed before the request was sent, unless the read asked for possibly stale data;
//   - a transaction took the path and has the answers that the model has at its place in the log;
//   - a stream says in pieces what a read says in one; one that breaks off said the beginning of it;
//   - HashKV is the number that the model's history has;
//   - a refused revision had been compacted, on the path that a transaction takes; and what had been compacted, as anybody had
//     been told or as the revision of the answer shows, is refused;
//   - a put is refused for its lease when that was not there at its place in the log, and then has no effect;
//     likewise for a key whose value or lease it keeps;
//   - a request that is not in order is refused in the right words, and never stands in the log (model/validation_model.h);
//   - what somebody may not do has no effect, by users and roles as the log has them (model/user_log.h);
//   - nor has what an active alarm forbids (model/alarm_rules.h);
//   - nothing was ever written that no client asked for, and nothing twice.
// A request without an answer may have taken effect or not: the log tells.
//
// That a write is known in the log by its unique value holds for the clients of the workload. Programs of others (application.h) write
// what they like; their writes are known by their bytes and by the revision that they were told.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/etcd/command.h"
#include "core/rpc/status.h"
#include "sim/etcd/kv/foreign_request.h"
#include "sim/etcd/kv/foreign_writes.h"
#include "sim/etcd/kv/operation.h"
#include "sim/etcd/kv/store_oracle.h"
#include "sim/etcd/kv/stream_response.h"
#include "sim/etcd/kv/wire_request.h"
#include "sim/etcd/model/lease_log.h"
#include "sim/etcd/model/model.h"
#include "sim/etcd/model/txn_model.h"
#include "sim/etcd/model/user_log.h"
#include "sim/node/client/outcome.h"
#include "sim/node/quota/alarm_log.h"
#include "sim/oracles/committed_log.h"
#include "sim/report/teller.h"
#include "sim/verdict.h"

namespace sim::etcd::inline lockstep_internal {

// One request of one client, from sending to answer.
struct Request {
  std::uint32_t client = 0;
  std::uint32_t number = 0;
  KvOperation operation;
  WireRequest wire;
  std::int64_t floor = 0;      // the highest revision revealed to anyone before it was sent
  std::optional<OperationName> floor_by = {};  // by the answer to this one; none: to nobody
  std::int64_t compacted = -1;  // the highest compaction that had been acknowledged by then; -1: none
  StreamResponse stream;         // what has come of it so far
  std::string context = {};    // what a program of others does it for
};

struct KvCounts {
  std::uint64_t sent = 0;
  std::uint64_t acknowledged = 0;  // answered with a result, and checked
  std::uint64_t refused = 0;       // certainly without effect
  std::uint64_t invalid = 0;       // of those, since the request was not in order
  std::uint64_t unknown = 0;       // no answer, or one that leaves the outcome open
  std::uint64_t resolved = 0;      // of those, later found in the log
};

// What a read that asks for possibly stale data, or for a hash, may miss.
enum class StaleReads : std::uint8_t {
  anything,  // it is answered by some member, wherever that stands
  nothing,   // there is one member, which has applied whatever it acknowledged
};

// Whose writes the log holds.
enum class Writers : std::uint8_t {
  workload,  // clients that give each put a value of its own
  foreign,   // programs of others
};

// For the story of a run.
struct ToldCommand {
  ::etcd::CommandKind kind;
  std::string message;
  std::vector<std::string> keys;  // that it changed
};

class KvOracle final : public CommittedListener {
 public:
  static constexpr std::string_view kName = "serializability";
  KvOracle(Findings& findings, StaleReads stale_reads, Writers writers = Writers::workload)
      : findings_(findings), stale_reads_(stale_reads), writers_(writers) {}

  void on_committed(const base::Entry& entry) override;
  void watch_damage(std::function<bool()> has_damaged_store) { has_damaged_store_ = std::move(has_damaged_store); }

  // The request to send now, and what was known when it was sent.
  Request send(std::uint32_t client, std::uint32_t number, const KvOperation& operation);
  Request send(std::uint32_t client, std::uint32_t number, ForeignRequest foreign, std::string context);
  // For a program that has a client of its own: it may put this at any time and any number of times, and its answers are not judged.
  void expect_write(const std::string& bytes) { foreign_writes_.expect(bytes); }
  // A service of the members puts this value for a client, in transactions of its own.
  void expect_value(const std::string& value) { values_of_services_.insert(value); }
  void on_answer(const Request& request, std::string_view response);  // the serialized response
  // Of a stream: one message of it, and its good end. A bad end is an error.
  void on_part(Request& request, std::string_view message);
  void on_end(const Request& request);
  // Of a compaction whose client waits until what it makes superfluous is gone: it has its answer, and the member has removed so much.
  void on_removed(const Request& request, std::int64_t cleared);
  void on_error(const Request& request, const rpc::Status& status);
  // An error that says that whoever asks may not do it. Whether that is so is somebody else's matter.
  void on_forbidden(const Request& request, const rpc::Status& status);

  // For the story of a run: says what was asked and answered; outlives the requests.
  void tell(OperationListener& listener) { listener_ = &listener; }
  // Whose write the committed entry at this index is; nullopt: nobody's. Of a write without a put it is known while one client
  // waits for an answer to just that, and when somebody listens.
  std::optional<OperationName> asked_by(base::LogIndex index) const;
  // What was committed there; null: no command, or nobody listens.
  const ToldCommand* command_at(base::LogIndex index) const;
  // What this client has asked last.
  std::optional<OperationName> newest_of(std::uint32_t client) const;

  const KvCounts& counts() const { return counts_; }
  std::int64_t revealed_revision() const { return revealed_; }
  const Model& model() const { return model_; }
  const LeaseLog& leases() const { return leases_; }
  const UserLog& users() const { return users_; }
  const AlarmLog& alarms() const { return alarms_; }
  // Why the newest committed command had no effect, by alarms, users and roles.
  ModelNo newest_refusal() const { return newest_refusal_; }

  // After this log index; nullopt: nobody has committed it.
  std::optional<ModelPosition> position(base::LogIndex index) const;
  // What is wrong with the rows of a store that has applied as much. Empty: nothing is. Requires: somebody has committed it.
  std::string fault_in(const StoredRows& rows, base::LogIndex applied, StoredRows::Removal removal) const;

 private:
  enum class WriteFate : std::uint8_t { open, unknown, refused, committed };
  struct Write {
    OperationName name;
    WriteFate fate = WriteFate::open;
    base::LogIndex index;       // once committed
    std::int64_t revision = 0;  // likewise
    bool has_changed = false;   // likewise
    std::string sent;           // the request's bytes
    TxnAnswer answer;           // likewise; of a put only whether it had to be refused
  };

  bool is_foreign() const { return writers_ == Writers::foreign; }
  void on_command(const base::Entry& entry);
  void replay(const ::etcd::CommandView& command);
  void on_committed_in_vain(const ::etcd::CommandView& command, ModelRefusal why);
  void on_corrupt(const Request& request, const std::string& text);
  void on_foreign_command(const ::etcd::CommandView& command);
  void on_committed_put(std::string_view message);
  void on_committed_txn(std::string_view message);
  // The write that this value belongs to, now committed; null after an accusation.
  Write* commit(const std::string& value, std::string_view what, std::string_view message);

  void on_put(const Request& request, std::string_view response);
  void on_range(const Request& request, std::string_view response);
  void check_range(const Request& request, const etcdserverpb::RangeResponse& range);
  static etcdserverpb::RangeRequest range_asked(const Request& request);
  void check_beginning(const Request& request);
  void on_hash(const Request& request, std::string_view response);
  void on_erase(const Request& request, std::string_view response);
  void on_txn(const Request& request, std::string_view response);
  void on_compact(const Request& request, std::string_view response);
  void on_foreign_refused(const Request& request, const std::string& text);
  void on_out_of_range(const Request& request, const std::string& text);
  void on_missing(const Request& request, ModelRefusal what, const std::string& text);
  void on_invalid(const Request& request, const rpc::Status& status);
  // A put, or a transaction with one, was refused for this: so says the log, or the request is accused.
  void check_refused_write(const Request& request, ModelRefusal why, const std::string& text);
  void on_read_txn_refused(const Request& request, const std::string& text);
  bool may_be_stale(const Request& request) const;
  std::string text_of(const Request& request) const;
  // As the first entry after which the model stood at this revision left it: whoever stands there has applied that entry.
  ModelPosition first_at(std::int64_t revision) const;
  // The least that was compacted when a request was answered at this revision.
  std::int64_t compacted_for(const Request& request, std::int64_t revision) const;
  void judge(const Request& request, std::string_view response);
  void tell_error(const Request& request, const rpc::Status& status, ErrorMeaning meaning);
  void judge_error(const Request& request, const rpc::Status& status);
  void judge_forbidden(const Request& request, const std::string& text);
  bool reveal(const Request& request, std::int64_t revision, bool has_changed);
  void accuse(const Request& request, const std::string& what, std::optional<OperationName> witness = {});

  Findings& findings_;
  std::function<bool()> has_damaged_store_ = [] { return false; };
  const StaleReads stale_reads_;
  const Writers writers_;
  OperationListener* listener_ = nullptr;  // null: nobody wants to know
  Model model_;
  LeaseLog leases_;
  UserLog users_;
  AlarmLog alarms_;
  ModelNo newest_refusal_;
  KvCounts counts_;
  std::int64_t revealed_ = 1;
  std::optional<OperationName> revealed_by_;
  std::int64_t compacted_ = -1;                        // acknowledged
  std::vector<ModelPosition> positions_;               // after log index 1 and up
  std::map<std::string, Write> writes_;                // by the unique value of their first put
  std::map<std::int64_t, std::int64_t> erased_count_;  // by revision
  // Of transactions that write without a put: by their bytes, what the log answers to each of them, and whether it changed anything;
  // and those that had to be refused.
  std::map<std::string, std::map<std::string, bool>> answers_;
  std::set<std::pair<std::string, ModelRefusal>> refusals_;
  std::set<std::string> values_of_services_;
  ForeignWrites foreign_writes_;
  struct Asked {
    std::uint32_t number = 0;
    std::string open;  // its bytes, while it waits for an answer and somebody listens
  };
  std::map<std::uint32_t, Asked> newest_;  // by client
  std::map<base::LogIndex, ToldCommand> commands_;  // that were committed, when somebody listens
};

}  // namespace sim::etcd
