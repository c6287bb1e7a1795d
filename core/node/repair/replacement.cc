#include "core/node/repair/replacement.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/node/cluster/member_list.h"
#include "core/node/lineage/record.h"
#include "core/node/repair/files.h"
#include "storage/sqlite/backend.h"
#include "storage/wal/create.h"

namespace node::inline lockstep_internal {

namespace {

// The record keeps these, because the member's flags may not list its peers, and its WAL will be gone.
std::string peer_urls_text(const SurveyResult& result) {
  std::string text;
  for (const etcdserverpb::Member& member : result.members.members()) {
    if (member.id() == result.listed_id.value()) continue;
    for (const std::string& url : member.peerurls()) text += url + "\n";
  }
  return text;
}

base::Status replace_files(io::Disk& disk, io::Random& random, const RepairRecord& record, const wal::Options& log,
                           const wal::State& state) {
  const base::Result<std::vector<std::string>> names = disk.list("");
  if (!names) return base::fail(names.error());
  std::vector<std::string> directories = {log.directory};
  const std::string prefix = sqlite::BackendOptions().directory_prefix;
  std::copy_if(names->begin(), names->end(), std::back_inserter(directories), [&](const std::string& name) {
    return name.starts_with(prefix) && name.find_first_not_of("0123456789", prefix.size()) == std::string::npos;
  });
  if (base::Status moved = quarantine_directories(disk, record, directories); !moved) return moved;
  if (base::Status removed = write_lineage(disk, {}); !removed) return removed;  // the successor is a new member
  if (base::Status created = wal::create(disk, random, log, state); !created) return created;
  return finish_repair(disk, record);
}

}  // namespace

Replacement::Replacement(RepairContext& context, wal::Options log, RepairCause cause, DamagedMember self, const PeerAddresses& peers,
                         std::optional<base::Error> failure)
    : context_(context),
      log_(std::move(log)),
      cause_(cause),
      old_id_(self.member),
      listed_id_(self.member),
      failure_(std::move(failure)),
      survey_(context.world, std::move(self), peers, io::call_to<&Replacement::on_survey>(this)) {}

Replacement::Replacement(RepairContext& context, wal::Options log, const RepairRecord& pending, const PeerAddresses& peers)
    : Replacement(context, std::move(log), pending.cause, {{}, pending.member}, peers, std::nullopt) {
  ASSERT(pending.is_pending);
  record_ = pending;
}

void Replacement::on_start_failed(const base::Error& error, base::MemberId seen) {
  failure_ = error;
  seen_ = seen;
}

void Replacement::fill(RepairReport& report) const {
  report.set_condition(record_ && survey_.is_confirmed() ? RepairReport::REPAIRING : RepairReport::DAMAGED);
  report.mutable_state()->set_member_id(listed_id_.value());
  if (record_) report.set_new_id(record_->subject);
}

void Replacement::on_survey(const SurveyResult& result) {
  if (result.listed_id != base::MemberId::none) listed_id_ = result.listed_id;
  record_ ? request(result, *record_) : look_up(result);
}

void Replacement::look_up(const SurveyResult& result) {
  if (failure_ && result.removed.contains(old_id_)) return context_.refuse(*failure_, "this member was removed from the cluster");
  const etcdserverpb::Member* const listed = result.find(result.listed_id);
  const bool has_run = listed != nullptr && (cause_ == RepairCause::wal || result.listed_id == seen_ || listed->clienturls_size() > 0 ||
                                             result.successors.contains(result.listed_id));
  // If all peers have been replaced, none has the ID in this member's flags. Its start then never fails, and only the list shows the loss.
  const bool is_lost = failure_ || has_run;
  if (is_lost && !result.refusal.empty()) {
    return context_.refuse(failure_.value_or(base::Error{base::Code::damaged, "the member has lost its WAL"}), result.refusal);
  }
  if (result.leader == base::MemberId::none) {
    if (is_lost) survey_.log_waiting(result);
    return;
  }
  if (has_run) return draw_id(result);
  if (failure_) context_.host.on_repair_failed(*failure_);
}

void Replacement::draw_id(const SurveyResult& result) {
  ASSERT(survey_.is_confirmed());
  ASSERT(result.listed_id != base::MemberId::none);
  survey_.stop();
  if (context_.is_limit_reached()) {
    return context_.refuse(failure_.value_or(base::Error{base::Code::invalid, "the member has lost its WAL"}), RepairContext::kLimitText);
  }
  const base::MemberId new_id(std::max<std::uint64_t>(context_.world.random.draw("member-id", {result.listed_id.value()}), 1));
  const RepairRecord record = context_.begin(cause_, result.listed_id, new_id.value(), peer_urls_text(result));
  context_.world.observer.log(io::Level::warn, "the member has lost its WAL, and will return under a new ID",
                              {{"old-member-id", to_text(result.listed_id)}, {"new-member-id", to_text(new_id)}});
  context_.submit([record](io::Disk& disk) { return write_repair(disk, record); },
                  [this] {
                    context_.host.on_repair_step(RepairStep::id_drawn);
                    context_.host.restart();
                  });
}

void Replacement::request(const SurveyResult& result, const RepairRecord& record) {
  const base::MemberId new_id(record.subject);
  const bool lists_old_id = result.find(record.member) != nullptr;
  // The change is final, so the member needs no sound quorum any more. Another repair may be waiting for its promotion.
  if (!lists_old_id && result.find(new_id) != nullptr) return join(result, record);
  if (!result.refusal.empty()) return context_.refuse({base::Code::damaged, "the member has lost its WAL"}, result.refusal);
  if (result.leader == base::MemberId::none) return survey_.log_waiting(result);
  if (lists_old_id) {
    survey_.request(result, record.member, new_id);
    return survey_.log_waiting("its new ID",
                               "the leader agrees once no process has run under the old ID for five seconds, and it can reach "
                               "this process at the member's peer URLs");
  }
  // The operator has removed the member meanwhile, and it stays out.
  survey_.stop();
  context_.submit([record](io::Disk& disk) { return cancel_repair(disk, record); }, [this] { context_.host.restart(); });
}

void Replacement::join(const SurveyResult& result, const RepairRecord& record) {
  // The old WAL is given up only after the cluster has given up its ID.
  ASSERT(result.find(record.member) == nullptr);
  ASSERT(result.find(base::MemberId(record.subject)) != nullptr);
  survey_.stop();
  raft::Configuration configuration = configuration_of(result.members);
  for (raft::Member& one : configuration.members) one = with_succession(one, {result.successors.contains(one.id), false});
  wal::State state;
  state.identity = {base::ClusterId(result.members.header().cluster_id()), base::MemberId(record.subject)};
  state.start.configuration = raft::encode(configuration);
  state.store_mark = {base::StoreGeneration(1), base::LogIndex()};
  context_.submit([this, record, state](io::Disk& disk) { return replace_files(disk, context_.world.random, record, log_, state); },
                  [this] {
                    context_.world.observer.log(io::Level::warn,
                                                "the cluster has replaced the member's ID; moved the old files to the quarantine");
                    context_.host.on_repair_step(RepairStep::id_replaced);
                    context_.host.restart();
                  });
}

}  // namespace node
