#include "sim/service/operators/wrong_build.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <iterator>
#include <string>
#include <tuple>
#include <variant>

#include "core/base/hash.h"
#include "core/node/level_list.h"
#include "sim/exemptions.h"

namespace sim::service::inline lockstep_internal {

namespace {

constexpr std::string_view kWrongBuildKey = "a key of a wrong build";
constexpr base::Duration kSlowComparisonStep = std::chrono::milliseconds(700);
constexpr std::uint64_t kSlowComparisonStepsMax = 6;
// The names are in the order of WrongBuild::Kind.
constexpr std::array<const char*, WrongBuild::kKindCount> kWrongBuildNames = {"type",  "method", "skipped_step", "cleaned",
                                                                              "write", "index",  "late_hook"};

}  // namespace

std::unique_ptr<WrongBuild> WrongBuild::make(Kind kind, const std::optional<::service::AppliedState>& noted, ServiceOracle& oracle,
                                             Findings& findings) {
  bool is_possible = oracle.replay().schema().has_value();
  if (kind == Kind::cleaned) is_possible = is_possible && oracle.replay().version() == oracle.definition().version;
  if (kind == Kind::late_hook) is_possible = is_possible && oracle.replay().schema()->format == ::service::SchemaFormat::with_history;
  if (kind == Kind::write)
    is_possible = noted && oracle.effect_of(noted->entry.index) != nullptr && !oracle.definition().tables.empty() &&
                  node::Level{oracle.replay().level()} < node::Level::release_0_7;
  return is_possible ? std::make_unique<WrongBuild>(kind, noted.value_or(::service::AppliedState()), oracle, findings) : nullptr;
}

const io::World& WrongBuild::wrap(const io::World& machine) {
  if (kind_ != Kind::write && !has_one_wrong_row_) return machine;
  machine_ = &machine;
  io::Observer& observer = *this;
  io::Clock& clock = is_slow_ ? *this : machine.clock;
  return world_.emplace(io::World{clock, machine.loop, machine.disk, machine.network, machine.random, machine.workers, observer});
}

void WrongBuild::slow_down(::service::Limits& limits) {
  is_slow_ = true;
  limits.comparison_slice_steps = 1;
}

void WrongBuild::arm(io::Timer& timer, base::Instant at) {
  const bool is_next_slice = compared_at_ == at;
  if (is_next_slice) compared_at_.reset();
  machine_->clock.arm(timer, is_next_slice ? at + kSlowComparisonStep : at);
}

void WrongBuild::change(Definition& definition, const io::World& world) {
  const std::uint32_t newest = oracle_.definition().version;
  switch (kind_) {
    case Kind::type:
      for (lockstep::detail::TableDefinition& table : definition.tables) {
        const ::service::StoredTable* const stored = schema_->find(table.name);
        if (stored == nullptr || !stored->is_plain()) continue;
        table.key_shape = lockstep::detail::shape_of<std::tuple<bool, std::chrono::weeks, bool>>;
        must_refuse_ = true;
      }
      if (must_refuse_) definition.version = newest + 1;
      break;
    case Kind::method: {
      const auto is_needed = [this](const auto& method) {
        return schema_->writes.contains(method.name) && method.until > 1 + schema_->version;
      };
      must_refuse_ = std::erase_if(definition.methods, is_needed) > 0;
      if (!must_refuse_) break;
      definition.version = newest + 1;
      ++oracle_.counts()["builds_without_methods"];
      break;
    }
    case Kind::skipped_step:
      definition.oldest_version = definition.version = newest + 1;
      must_refuse_ = true;
      break;
    case Kind::cleaned: definition.oldest_version = definition.version; break;
    case Kind::write: break;
    case Kind::late_hook:
      definition.hooks.push_back({.name = "on_version(1,of_another_branch)", .version = 1, .run = [](lockstep::Write& /*at*/) {}});
      must_refuse_ = true;
      break;
    case Kind::index:
      own_definition_ = &definition;
      // Within a handler it would be the kind `write`. A wrong index would hide a wrong copy, so a service with copies keeps its indexes.
      for (lockstep::detail::IndexDefinition& index : definition.indexes) {
        if (!definition.migrations.empty()) break;
        index.prefix_of = [this, &definition, right = index.prefix_of](std::string_view value) -> std::optional<std::string> {
          if (is_slow_ && definition.run.rows == nullptr && ++slow_step_count_ <= kSlowComparisonStepsMax) compared_at_ = now();
          if (definition.run.rows != nullptr || (wrong_row_ && value != wrong_row_->value)) return right(value);
          must_refuse_ = true;
          if (wrong_row_ && wrong_row_->is_omitted && right(value)) return std::nullopt;
          return "wrong";
        };
      }
      for (lockstep::detail::MigrationDefinition& copy : definition.migrations) {
        copy.functions.front() = [this, &definition, right = copy.functions.front()](std::string_view key, std::string_view value,
                                                                                     auto order, auto& rows) {
          if (definition.run.rows != nullptr) return right(key, value, order, rows);
          must_refuse_ = true;
          rows.emplace_back(kWrongBuildKey, "");
          return true;
        };
      }
      break;
  }
  for (lockstep::detail::Method& method : definition.methods) {
    if (!method.is_write) continue;
    method.handler = [this, &definition, &hook = world.random.replay_hook(), right = method.handler](
                         lockstep::Write& at, const google::protobuf::Message& request, std::string& out) {
      on_write(definition, at, hook);
      return right(at, request, out);
    };
  }
}

// A comparison that this interrupts may have seen the row, but not yet its stale entry.
void WrongBuild::on_snapshot(base::LogIndex last) {
  must_refuse_ = has_evaluated_ = false;
  if (++snapshot_count_ > 1 || is_ready_) return;
  wrong_row_.reset();
  choose_wrong_row(last);
}

void WrongBuild::choose_wrong_row(base::LogIndex stored) {
  const Definition& definition = *own_definition_;
  std::optional<Tables> tables = oracle_.rows_at(stored);
  if (!tables || !definition.migrations.empty()) return;
  for (const lockstep::detail::IndexDefinition& index : definition.indexes) {
    const std::string& name = definition.tables[index.table].name;
    const std::string& state = definition.tables[index.state].name;
    const Table& rows = (*tables)[name];
    if (rows.empty() || !find_row(*tables, state, "complete")) continue;
    const auto row = std::next(rows.begin(), static_cast<std::ptrdiff_t>(base::mix64(stored.value(), 0) % rows.size()));
    wrong_row_ = WrongRow{name, state, row->first, row->second, stored, base::mix64(stored.value(), 1) % 2 == 0};
    return;
  }
}

// The member has compared one of the states since its start, or since its snapshot. So each of them must have the row.
bool WrongBuild::must_find_wrong_row() const {
  if (!wrong_row_ || snapshot_count_ > 1) return false;
  for (base::LogIndex index = wrong_row_->stored.next(); oracle_.effect_of(index) != nullptr; index = index.next()) {
    for (const Change& change : oracle_.effect_of(index)->changes) {
      if (change.table == wrong_row_->index_state || (change.table == wrong_row_->table && change.key == wrong_row_->key)) return false;
    }
  }
  const auto drops_index = [this](const lockstep::detail::Drop& drop) {
    return drop.name == ::service::declared_name(wrong_row_->index_state);
  };
  return std::ranges::none_of(oracle_.definition().drops, drops_index);
}

void WrongBuild::on_write(const Definition& definition, const lockstep::Write& at, io::ReplayHook& hook) {
  if (at.version < definition.oldest_version) findings_.safety(kName, "a member runs a call below the oldest version of its build");
  has_evaluated_ = has_evaluated_ || (at.effects->is_reported && node::Level{oracle_.replay().level()} >= node::Level::release_0_7);
  if (hook.verdict(at.index > last_wrong_write_)) return;
  // The state hash covers a row that comes and goes, and no later handler stumbles over it.
  definition.run.rows->put(0, kWrongBuildKey, {});
  definition.run.rows->erase(0, kWrongBuildKey);
}

bool WrongBuild::on_change(std::string_view key) {
  is_replaying_wrongly_ = is_replaying_wrongly_ || key == kWrongBuildKey;
  return !is_replaying_wrongly_;
}

void WrongBuild::on_event(const io::Event& event) {
  const auto* const recovered = std::get_if<io::Recovered>(&event);
  if (kind_ == Kind::index) {
    if (recovered != nullptr && !wrong_row_ && !is_ready_) choose_wrong_row(recovered->store.applied);
    if (const auto* const installed = std::get_if<io::Installed>(&event)) on_snapshot(installed->last.index);
    return machine_->observer.on_event(event);
  }
  if (recovered != nullptr && recovered->store.generation == noted_.generation && recovered->last.index >= noted_.entry.index) {
    last_wrong_write_ = oracle_.effect_of(noted_.entry.index)->write_count;
  }
  const auto* const applied = std::get_if<io::Applied>(&event);
  if (std::holds_alternative<io::Installed>(event)) {
    last_wrong_write_ = 0;
    is_replaying_wrongly_ = false;
  }
  if (applied == nullptr || !is_replaying_wrongly_) return machine_->observer.on_event(event);
  findings_.exempt(Exemption::wrong_replay_hidden);
  if (applied->id.index >= noted_.entry.index) findings_.safety(kName, "a member goes on after a replay that has given another state");
}

void WrongBuild::on_ready() {
  is_ready_ = true;
  if (must_refuse_ || must_find_wrong_row())
    findings_.safety(kName, std::string("a member serves with a wrong build (") + kWrongBuildNames[static_cast<std::size_t>(kind_)] + ")");
}

bool WrongBuild::on_refused(const base::Error& error) {
  if (error.code != base::Code::invalid || error.detail.find("this build") == std::string::npos) return false;
  if (!must_refuse_ && !is_replaying_wrongly_ && kind_ != Kind::cleaned) return false;
  if (has_evaluated_ && has_one_wrong_row_) findings_.safety(kName, "a leader has evaluated a write before it has checked its indexes");
  ++oracle_.counts()["wrong_builds_refused"];
  ++oracle_.counts()[std::string("wrong_builds_refused_") + kWrongBuildNames[static_cast<std::size_t>(kind_)]];
  return true;
}

}  // namespace sim::service
