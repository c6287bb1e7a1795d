#include "core/node/log/log_api.h"

#include <cstddef>
#include <memory>
#include <utility>

#include "core/base/codec.h"
#include "core/base/hash.h"
#include "core/node/cluster/level_monitor.h"
#include "core/node/lineage/claim.h"
#include "core/node/maintenance/corrupt_alarm.h"
#include "core/node/request/running_application.h"
#include "io/work_list.h"

namespace node::inline lockstep_internal {

std::uint64_t entry_hash(base::Term term, std::string_view data) { return base::hash64(data, term.value()) | 1U; }

std::string hash_bytes(const base::Hash128& hash) {
  std::string bytes;
  base::ByteWriter out(bytes);
  out.u64(hash.high);
  out.u64(hash.low);
  return bytes;
}

std::string encode_log_request(base::LogIndex first) {
  std::string bytes;
  base::ByteWriter(bytes).u64(first.value());
  return bytes;
}

std::optional<LogPage> decode_log_page(std::string_view bytes) {
  base::ByteReader in(bytes);
  LogPage page;
  page.service = in.bytes();
  page.cluster = base::ClusterId(in.u64());
  page.caller = in.bytes();
  page.first_retained = base::LogIndex(in.u64());
  while (in.ok() && !in.at_end()) {
    base::Entry& entry = page.entries.emplace_back();
    entry.id.term = base::Term(in.u64());
    entry.id.index = base::LogIndex(in.u64());
    entry.data = std::make_shared<const std::string>(in.bytes());
    entry.kind = entry.bytes().empty() ? base::EntryKind::empty : base::EntryKind::command;
  }
  return in.ok() ? std::optional(std::move(page)) : std::nullopt;
}

LogApi::LogApi(Context& context, StoreReaderPool& reader_pool, std::string_view application)
    : context_(context),
      application_(application),
      slices_(context.loop),
      base_(context, reader_pool, slices_, SnapshotContent::whole_store) {}

void LogApi::add_to(rpc::Server& server) {
  server.add_unary(kFollowLogPath, follow_);
  server.add_stream(kLogBasePath, base_);
  server.add_unary(kReadLogPath, *this);
}

// --- Follow -----------------------------------------------------------------------------------------

void LogApi::Follow::serve(rpc::UnaryCall& call, lockstep::records::FollowRequest& request) {
  const base::LogIndex first(request.first());
  request.linearizable() ? api_.waiting_.take(api_).start(call, first) : api_.respond(call, first);
}

void LogApi::WaitingFollow::start(rpc::UnaryCall& call, base::LogIndex first) {
  first_ = first;
  wait(call);
}

void LogApi::WaitingFollow::answer(rpc::UnaryCall& call) {
  api_.respond(call, first_);
  api_.waiting_.give_back(*this);
}

std::string LogApi::software() const {
  const Members& members = context_.machine.members();
  const AgreedLevel* const own = context_.application->own_level();
  return "build " + context_.config.build + ", feature level " + std::to_string(static_cast<std::uint32_t>(members.level())) +
         ", version " + (own != nullptr ? std::to_string(own->current()) : members.cluster_version());
}

void LogApi::respond(rpc::UnaryCall& call, base::LogIndex first) {
  if (context_.replica.is_installing()) {
    return call.fail({rpc::StatusCode::unavailable, "this member is installing a snapshot from the leader; try again"});
  }
  const Machine& machine = context_.machine;
  const raft::Log& log = context_.replica.log();
  lockstep::records::FollowResponse response;
  response.mutable_source()->set_application(application_);
  response.mutable_source()->set_cluster(machine.cluster().value());
  response.mutable_source()->set_lineage(machine.members().lineage().id());
  response.mutable_source()->set_began_empty(machine.members().lineage().origin() == kEmptyOrigin);
  response.set_wall_time(context_.world.clock.wall_now().nanoseconds);
  response.set_software(software());
  response.set_first_retained(log.first_index().value());
  lockstep::records::AppliedState& applied = *response.mutable_applied();
  applied.set_index(machine.applied().value());
  applied.set_revision(machine.revision());
  response.set_is_corrupt(may_be_corrupt(machine));
  if (!machine.is_within_entry() && !response.is_corrupt()) applied.set_hash(hash_bytes(machine.state_hash()));
  if (first > log.first_index() && first.previous() <= machine.applied()) {
    const base::Entry& previous = log.at(first.previous());
    response.set_previous_hash(entry_hash(previous.id.term, previous.bytes()));
    context_.loop.budget().pay(io::Work::kilobyte, previous.bytes().size() / 1024);
  }
  if (first >= log.first_index()) add_entries(first, response);
  call.respond(response.SerializeAsString());
}

// An entry brings its amendments along, so a replay needs no later entry to apply it.
void LogApi::add_entries(base::LogIndex first, lockstep::records::FollowResponse& response) {
  constexpr std::size_t kEntryOverheadBytes = 64;  // so that empty entries end a page too
  replica::Replica& replica = context_.replica;
  const replica::ApplyGate* const gate = context_.machine.apply_gate();
  std::size_t bytes = 0;
  for (base::LogIndex index = first; index <= context_.machine.applied() && bytes < context_.tuning.log_page_bytes; index = index.next()) {
    const std::optional<std::vector<std::string_view>> amendments = replica.amendments_of(index);
    if (!amendments) break;
    const base::Entry& entry = replica.log().at(index);
    lockstep::records::LogEntry& served = *response.add_entries();
    served.set_term(entry.id.term.value());
    served.set_kind(static_cast<std::uint32_t>(entry.kind));
    served.set_data(std::string(entry.bytes()));
    for (const std::string_view amendment : *amendments) served.add_amendments(std::string(amendment));
    served.set_is_amendment(gate != nullptr && replica::entry_amended_by(entry, *gate).has_value());
    bytes += entry.bytes().size() + kEntryOverheadBytes;
  }
  context_.loop.budget().pay(io::Work::row_copied, static_cast<std::uint64_t>(response.entries_size()));
  context_.loop.budget().pay(io::Work::kilobyte, bytes / 1024);
}

// --- Read -------------------------------------------------------------------------------------------

void LogApi::handle(rpc::UnaryCall& call, std::string_view request) {
  if (const std::optional<ErrorId> refused = check_gates(context_, call)) return call.fail(to_status(*refused));
  if (context_.callers.refused_as_admin(call))
    return call.fail({rpc::StatusCode::permission_denied, "only administrators may read the log"});
  base::ByteReader in(request);
  base::LogIndex index(in.u64());
  if (!in.ok() || !in.at_end()) return call.fail({rpc::StatusCode::invalid_argument, "the request must be a log index of 8 bytes"});

  const raft::Log& log = context_.replica.log();
  const base::LogIndex first = log.first_index();
  std::string page;
  base::ByteWriter out(page);
  out.bytes(application_);
  out.u64(context_.machine.cluster().value());
  out.bytes(call.verified_identity());
  out.u64(first.value());
  for (; index >= first && index <= context_.replica.applied() && page.size() < context_.tuning.log_page_bytes; index = index.next()) {
    const base::Entry& entry = log.at(index);
    out.u64(entry.id.term.value());
    out.u64(index.value());
    out.bytes(entry.kind == base::EntryKind::command ? entry.bytes() : std::string_view());
  }
  context_.loop.budget().pay(io::Work::kilobyte, page.size() / 1024);
  call.respond(page);
}

}  // namespace node
