#include "sim/service/operators/editors.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/service/state/edits.h"
#include "sim/alarms.h"
#include "sim/node/client/caller.h"

namespace sim::service::inline lockstep_internal {

namespace {

constexpr std::string_view kEditLine = "edit rows";

class Editor final : public io::sim::Program {
 public:
  Editor(io::sim::Node& node, const std::vector<Editors::Line>& lines, const Editors::Context& context, std::vector<io::Address> members)
      : node_(node),
        context_(context),
        alarms_(node.world().clock),
        caller_(node.world(), {std::move(members), context.plan.faults_until, {}, "edit-server", "edit-next-server"},
                std::chrono::seconds(2)) {
    for (const Editors::Line& line : lines) alarms_.after(line.at - node.host().now().since_start(), [this] { preview(); });
  }

 private:
  std::uint64_t draw_below(std::uint64_t limit) { return io::below(node_.world().random.draw("editor", {++draw_count_}), limit); }

  // Gives each key that the table has had some value that it has had. So a row that is gone comes back, and the others change.
  void add_writes(const ::service::StoredSchema& schema, const std::string& table, std::vector<lockstep::EditRequest::Row>& choices) {
    if (!why_not_editable(schema, table, false).empty()) return;
    const Tables& tables = context_.oracle.tables();
    Table& seen = seen_[table];
    if (const auto rows = tables.find(table); rows != tables.end()) seen.insert(rows->second.begin(), rows->second.end());

    for (const auto& [key, first_value] : seen) {
      const std::optional<std::string> current = find_row(tables, table, key);
      lockstep::EditRequest::Row& row = choices.emplace_back();
      row.set_table(table);
      row.set_key(key);
      if (current) row.set_expected_digest(::service::row_digest(schema.find(table)->kind, *current));
      row.set_value(std::next(seen.begin(), static_cast<std::ptrdiff_t>(draw_below(seen.size())))->second);
    }
  }

  void preview() {
    const std::optional<::service::StoredSchema>& schema = context_.oracle.replay().schema();
    if (!schema) return;
    std::vector<lockstep::EditRequest::Row> choices;
    for (const auto& [table, rows] : context_.oracle.tables()) {
      const bool erases = std::ranges::count(context_.workload.erasable_tables, table) > 0 && draw_below(2) == 0;
      if (!why_not_editable(*schema, table, erases).empty()) continue;
      for (const auto& [key, value] : rows) {
        lockstep::EditRequest::Row& row = choices.emplace_back();
        row.set_table(table);
        row.set_key(key);
        row.set_expected_digest(::service::row_digest(schema->find(table)->kind, value));
        row.set_value(erases ? "" : value);
        row.set_erases(erases);
      }
    }
    for (const std::string& table : context_.workload.writable_tables) add_writes(*schema, table, choices);
    if (choices.empty()) return;

    // It may name a row twice, which the member must refuse.
    lockstep::EditRequest edit;
    edit.set_schema_hash(schema->builds.back().hash);
    for (std::uint64_t left = 1 + draw_below(3); left > 0; --left) *edit.add_rows() = choices[draw_below(choices.size())];
    alarms_.after(std::chrono::milliseconds(draw_below(2000)), [this, request = edit.SerializeAsString()] {
      caller_.ask("/lockstep.Edits/Apply", request, [](const rpc::Status& /*status*/, std::string_view /*bytes*/) {});
    });
  }

  io::sim::Node& node_;
  const Editors::Context& context_;
  Alarms alarms_;
  Caller caller_;
  std::uint64_t draw_count_ = 0;
  Tables seen_;  // each key with the first value that this operator has seen
};

}  // namespace

void draw_editor(io::sim::Decisions& decisions, Plan& plan) {
  std::vector<Operation> lines;
  for (std::uint32_t number = 0; number < 20; ++number) {
    const base::Duration at = decisions.between("plan-edit-at", {number}, {}, plan.faults_until - std::chrono::seconds(2));
    lines.push_back({plan.clients, number, at, std::string(kEditLine)});
  }
  append_client(std::move(lines), plan);
}

base::Result<bool> Editors::take(const Operation& line) {
  if (line.what == kEditLine) lines_.add(line.client, {line.at});
  return line.what == kEditLine;
}

std::unique_ptr<io::sim::Program> Editors::start(io::sim::Node& node, ClientSetting setting) {
  return std::make_unique<Editor>(node, lines_.of(setting.client), context_, std::move(setting.servers));
}

}  // namespace sim::service
