#include "core/service/log_api.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "core/base/codec.h"
#include "core/service/call_context.h"
#include "core/service/protocol.h"
#include "io/work_list.h"

namespace service {

namespace {

// A page ends with the entry that exceeds this.
constexpr std::size_t kLogPageBytes = 256U << 10U;

}  // namespace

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

void LogApi::handle(rpc::UnaryCall& call, std::string_view request) {
  if (const std::optional<node::ErrorId> refused = check_gates(context_, call)) return call.fail(status_of(*refused));
  if (context_.callers.refused_as_admin(call)) {
    return call.fail(failure(rpc::StatusCode::permission_denied, "only the clients in --admin-names may read the log"));
  }
  base::ByteReader in(request);
  base::LogIndex index(in.u64());
  if (!in.ok() || !in.at_end()) return call.fail(failure(rpc::StatusCode::invalid_argument, "the request must be a log index of 8 bytes"));

  const Machine& machine = context_.machine;
  const raft::Log& log = context_.replica.log();
  const base::LogIndex first = log.first_index();
  std::string page;
  base::ByteWriter out(page);
  out.bytes(machine.schema().definition().name);
  out.u64(machine.cluster().value());
  out.bytes(call.verified_identity());
  out.u64(first.value());
  for (; index >= first && index <= context_.replica.applied() && page.size() < kLogPageBytes; index = index.next()) {
    const base::Entry& entry = log.at(index);
    out.u64(entry.id.term.value());
    out.u64(index.value());
    out.bytes(entry.kind == base::EntryKind::command ? entry.bytes() : std::string_view());
  }
  context_.loop.budget().pay(io::Work::kilobyte, page.size() / 1024);
  call.respond(page);
}

}  // namespace service
