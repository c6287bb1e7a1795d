#include "apps/lib/archive/service_archive.h"

#include <google/protobuf/message.h>

#include "apps/lib/archive/row_change.h"
#include "core/api/short_text.h"
#include "core/base/text.h"
#include "core/node/parse.h"
#include "core/service/backup/backup.h"
#include "core/service/command.h"
#include "core/service/evolution/edits.pb.h"
#include "core/service/inspect/catalog.h"
#include "core/service/inspect/row_json.h"
#include "core/service/schema.h"
#include "lockstep/encoding.h"

namespace archive::inline lockstep_internal {

namespace {

// Keys may be as private as values.
Request describe_edit(const service::Schema& schema, const lockstep::EditRequest& edit, bool with_values) {
  const std::vector<service::TableInfo> catalog = service::catalog_of(schema);
  std::string text;
  for (const lockstep::EditRequest::Row& row : edit.rows()) {
    const service::TableInfo* const known = service::find_table(catalog, row.table());
    const service::TableInfo table = known != nullptr ? *known : service::TableInfo{row.table()};
    text.append(text.empty() ? "" : " ").append(R"({"table":")").append(base::escaped(table.name)).append("\"");
    if (with_values) service::append_json_member(text, "key", table.key, row.key());
    if (with_values && !row.erases()) service::append_json_member(text, "value", table.value, row.value());
    text += row.erases() ? R"(,"erase":true})" : "}";
  }
  return {std::string(service::kEditHandler), text};
}

std::optional<Request> describe_call(const service::Schema& schema, std::string_view bytes, bool with_values) {
  const std::optional<service::Command> command = service::decode(bytes);
  if (lockstep::EditRequest edit; command && command->kind == service::CommandKind::edit && node::parse(edit, command->payload)) {
    return describe_edit(schema, edit, with_values);
  }
  if (!command || command->kind != service::CommandKind::call) return std::nullopt;
  Request request{std::string(command->name), "(" + std::to_string(command->payload.size()) + " bytes)"};
  const std::optional<std::size_t> method = with_values ? schema.find_method(command->name) : std::nullopt;
  if (!method) return request;
  const std::unique_ptr<google::protobuf::Message> message(schema.definition().methods[*method].request->New());
  if (lockstep::detail::parse_message(command->payload, *message)) request.text = "{" + lockstep::detail::short_text(*message) + "}";
  return request;
}

std::string kind_text(std::string_view bytes) {
  const service::Command command = service::decode(bytes).value_or(service::Command{service::CommandKind::call});
  if (command.kind == service::CommandKind::tick) return "(timers)";
  if (command.kind == service::CommandKind::outbox_result) return "(result)";
  if (command.kind == service::CommandKind::set_version) return "(version)";
  if (command.kind == service::CommandKind::erase_dropped) return "(drop)";
  if (command.kind == service::CommandKind::retry_work) return "(retry-work)";
  return command.kind == service::CommandKind::discard_work ? "(discard-work)" : "(other)";
}

// It omits the library's tables, because the ID of a session lets a client use it.
std::optional<Changes> describe_outcome(const std::vector<service::TableInfo>& catalog, std::string_view bytes, bool with_values) {
  const std::optional<service::LoggedOutcome> outcome = service::decode_outcome(bytes);
  if (!outcome) return std::nullopt;
  Changes changes{kind_text(bytes), {}};
  if (const std::optional<service::Command> command = outcome->drops_table ? service::decode(bytes) : std::nullopt)
    changes.rows.push_back(R"({"table":")" + base::escaped(command->name) + R"(","drop":true})");
  for (const RowChange& change : changes_in(*outcome)) {
    if (!service::is_internal_table(change.table)) changes.rows.push_back(change_json(catalog, change, with_values));
  }
  return changes;
}

}  // namespace

Application service_application(const std::string& program, const lockstep::ServiceFactory& make_service, const service::Options& options) {
  const auto schema = std::make_shared<const service::Schema>(make_service());
  const auto describe_changes = [catalog = service::catalog_of(*schema)](std::string_view command, bool with_values) {
    return describe_outcome(catalog, command, with_values);
  };
  return {.program = program,
          .name = schema->definition().name,
          .make = [make_service, options](const io::World& world) { return service::make_application(world, make_service(), options); },
          .make_backup = [](node::Machine& /*machine*/, base::EntryId applied) { return service::make_backup_source(applied); },
          .describe = [schema](std::string_view command, bool with_values) { return describe_call(*schema, command, with_values); },
          .describe_changes = describe_changes};
}

}  // namespace archive
