#include "core/service/recovery/edit_service.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "core/service/inspect/datum.h"
#include "core/service/state/edits.h"

namespace service::inline lockstep_internal {

void EditService::add_to(rpc::Server& server) {
  server.add_unary("/lockstep.Edits/Read", read_);
  server.add_unary("/lockstep.Edits/Apply", apply_);
}

std::optional<rpc::Status> EditService::refusal(std::uint64_t schema_hash) const {
  const Machine& machine = context_.machine;
  const auto refuse = [](std::string_view why) { return failure(rpc::StatusCode::failed_precondition, why); };
  if (!is_enabled_) return refuse("this member allows no edits; restart it with --enable-edit");
  if (!context_.is_serving || context_.is_learner) return refuse("this member serves no writes now; try another");
  if (machine.alarms().is_active(etcdserverpb::CORRUPT)) return status_of(node::ErrorId::corrupt);
  if (machine.stored_schema() == nullptr) {
    return refuse("the cluster has no stored schema yet; run the same build on all members");
  }
  if (schema_hash != machine.declared_hash()) return refuse("this member has another schema; run `edit` with the member's own build");
  return std::nullopt;
}

void EditService::read(rpc::UnaryCall& call, const lockstep::ReadRowRequest& request) {
  if (const std::optional<rpc::Status> refused = refusal(request.schema_hash())) return call.fail(*refused);
  reads_.take(*this).start(call, request);
}

void EditService::RowRead::start(rpc::UnaryCall& call, const lockstep::ReadRowRequest& request) {
  request_ = request;
  wait(call);
}

void EditService::RowRead::answer(rpc::UnaryCall& call) {
  const lockstep::ReadRowRequest request = std::move(request_);
  abandoned();
  Machine& machine = service_.context_.machine;
  if (const std::optional<rpc::Status> refused = service_.refusal(request.schema_hash())) return call.fail(*refused);
  const std::string why = why_not_editable(*machine.stored_schema(), request.table(), true);
  if (!why.empty()) return call.fail(failure(rpc::StatusCode::failed_precondition, why));

  const base::Result<std::optional<std::string_view>> value = machine.row(*machine.tables().find(request.table()), request.key());
  if (!value) {
    call.fail(status_of(node::ErrorId::stopped));
    return context_.failure.on_read_failed(value.error());
  }
  lockstep::ReadRowResponse response;
  response.set_digest(row_digest(machine.stored_schema()->find(request.table())->kind, *value));
  response.set_is_large(value->value_or("").size() > kEditBytesMax);
  if (!response.is_large()) response.set_value(std::string(value->value_or("")));
  call.respond(response.SerializeAsString());
}

// Returns what is wrong with the request, or an empty string if it may go into the log, which knows too little about types to decode a row.
std::string EditService::fault_in(const lockstep::EditRequest& request) const {
  if (request.rows().empty() || request.rows_size() + request.kept_rows_size() > kEditRowsMax || request.ByteSizeLong() > kEditBytesMax) {
    return "an edit changes 1 to " + std::to_string(kEditRowsMax) + " rows, and has at most 1 MiB; split it";
  }
  const std::vector<TableInfo> catalog = catalog_of(context_.machine.schema());
  std::set<std::pair<std::string_view, std::string_view>> seen;
  for (const lockstep::EditRequest::Row& row : request.rows()) {
    if (std::string why = why_not_editable(*context_.machine.stored_schema(), row.table(), row.erases()); !why.empty()) return why;
    if (!seen.emplace(row.table(), row.key()).second) return "the edit names a row of \"" + row.table() + "\" twice";
    const TableInfo* const table = find_table(catalog, row.table());
    if (row.erases() || (table != nullptr && is_decodable(table->key, row.key()) && is_decodable(table->value, row.value()))) continue;
    return "a row does not have the types of \"" + row.table() + "\"";
  }
  return {};
}

void EditService::apply(rpc::UnaryCall& call, const lockstep::EditRequest& request) {
  if (const std::optional<rpc::Status> refused = refusal(request.schema_hash())) return call.fail(*refused);
  if (const std::string fault = fault_in(request); !fault.empty()) return call.fail(failure(rpc::StatusCode::invalid_argument, fault));

  for (const lockstep::EditRequest::Row& row : request.rows()) {
    if (row.erases()) continue;
    const TableId table = *context_.machine.tables().find(row.table());
    const base::Result<std::string> fault = context_.machine.kept_indexes().fault_in_edit(table, row.key(), row.value());
    if (!fault) {
      call.fail(status_of(node::ErrorId::stopped));
      return context_.failure.on_read_failed(fault.error());
    }
    if (!fault->empty()) return call.fail(failure(rpc::StatusCode::failed_precondition, *fault));
  }

  // Like a timer, an edit may use the reserve above the quota. Erasing always works.
  const bool only_erases = std::ranges::all_of(request.rows(), [](const lockstep::EditRequest::Row& row) { return row.erases(); });
  if (!only_erases && !context_.allows(Growth::reserve, request.ByteSizeLong())) return call.fail(status_of(node::ErrorId::no_space));
  writes_.take(context_, writes_).start(call, encode({CommandKind::edit, 0, 0, {}, request.SerializeAsString()}));
}

}  // namespace service
