// Defines the functions of comparison.h that make a schema from two others.
#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/service/evolution/comparison.h"

namespace service::inline lockstep_internal {

namespace {

// Rows may still have the values that the build lacks.
StoredEnum merge_enums(const StoredEnum& stored, StoredEnum build) {
  for (const auto& [name, value] : stored) build.try_emplace(name, StoredEnumValue{value.number, true});
  return build;
}

// Two tables may share a message in one release and not in the next. So each pair of a stored message and one of the build gives a message
// of its own, and `~` with a number tells those of one name apart.
class TypeMerger {
 public:
  TypeMerger(const StoredSchema& stored, const StoredSchema& build, StoredSchema& merged)
      : stored_(stored), build_(build), merged_(merged) {}

  // Either type may be empty.
  std::string merge(std::string before, const std::string& after) {
    if (!is_message_type(before) && !is_message_type(after)) return wider_type(before, after).value_or(after.empty() ? before : after);
    if (before.empty() && stored_.messages.contains(after) && reads_type(stored_, after, build_, after)) before = after;

    const auto [name, is_new] = names_.try_emplace({before, after});
    if (!is_new) return name->second;
    const std::string plain = after.empty() ? before.substr(0, before.find('~')) : after;
    name->second = plain;
    for (int copy = 2; merged_.messages.contains(name->second); ++copy) name->second = plain + "~" + std::to_string(copy);
    merge_fields(fields_of(stored_, before), after, merged_.messages[name->second]);
    return name->second;
  }

 private:
  static StoredMessage fields_of(const StoredSchema& schema, const std::string& type) {
    return is_message_type(type) ? schema.messages.at(type) : StoredMessage();
  }

  void merge_fields(const StoredMessage& before, const std::string& build_type, StoredMessage& merged) {
    const StoredMessage after = fields_of(build_, build_type);
    std::map<std::string, std::string> new_oneofs;
    for (auto [number, field] : after) {
      const auto old = before.find(number);
      if (old != before.end()) new_oneofs[old->second.oneof] = field.oneof;
      field.type = merge(old != before.end() ? old->second.type : "", field.type);
      if (old != before.end()) field.values = merge_enums(old->second.values, std::move(field.values));
      merged[number] = std::move(field);
    }
    // Rows may still have the fields that the build has removed.
    for (auto [number, field] : before) {
      if (after.contains(number)) continue;
      field.type = merge(field.type, {});
      if (field.label == "required" && !build_type.empty()) field.label = "optional";
      if (merged_.format == SchemaFormat::with_history && !build_type.empty()) field.is_removed = true;
      if (new_oneofs.contains(field.oneof)) field.oneof = new_oneofs[field.oneof];
      merged[number] = std::move(field);
    }
  }

  const StoredSchema& stored_;
  const StoredSchema& build_;
  StoredSchema& merged_;
  std::map<std::pair<std::string, std::string>, std::string> names_;
};

template <typename Item>
Item item_or_empty(const std::map<std::string, Item, std::less<>>& items, const std::string& name) {
  const auto found = items.find(name);
  return found != items.end() ? found->second : Item();
}

// Returns the stored type of a table whose values have this message in the build, or an empty string.
std::string stored_type_like(const StoredSchema& stored, const StoredSchema& build, const std::string& type) {
  for (const auto& [name, table] : build.tables) {
    std::string before = item_or_empty(stored.tables, name).value;
    if (table.value == type && is_message_type(before) && reads_type(stored, before, build, type)) return before;
  }
  return {};
}

// Adds a build's fields and enum values to the stored messages, as removed ones.
class FieldCollector {
 public:
  FieldCollector(const StoredSchema& build, StoredSchema& schema) : build_(build), schema_(schema) {}

  void collect(const std::string& stored_type, const std::string& build_type) {
    if (!is_message_type(stored_type) || !is_message_type(build_type) || !seen_.emplace(stored_type, build_type).second) return;
    for (const auto& [number, field] : build_.messages.at(build_type)) {
      const auto [stored, is_new] = schema_.messages[stored_type].try_emplace(number, field);
      if (is_new) stored->second.is_removed = true;
      stored->second.values = merge_enums(field.values, std::move(stored->second.values));
      if (is_new && is_message_type(field.type)) stored->second.type = add_message(field.type);
      collect(stored->second.type, field.type);
    }
  }

 private:
  // A stored message of that name may be another one.
  std::string add_message(const std::string& build_type) {
    const auto [name, is_new] = added_.try_emplace(build_type, build_type);
    for (int copy = 2; is_new && !schema_.messages.try_emplace(name->second).second; ++copy)
      name->second = build_type + "~" + std::to_string(copy);
    return name->second;
  }

  const StoredSchema& build_;
  StoredSchema& schema_;
  std::set<std::pair<std::string, std::string>> seen_;
  std::map<std::string, std::string> added_;  // the stored name of each of the build's messages
};

// The caller must undo `is_removed` for a table that has rows.
void mark_optional_tables(const StoredSchema& stored, const StoredSchema& build, StoredSchema& merged) {
  for (auto& [name, table] : merged.tables) {
    const StoredTable* const before = stored.find(name);
    if (item_or_empty(build.tables, name).kind == TableKind::unknown) table.is_removed = table.is_optional;
    else table.is_optional = merged.builds.size() > 1 && (before == nullptr || before->is_optional);
  }
}

}  // namespace

StoredSchema with_fields_of(StoredSchema stored, const StoredSchema& build) {
  FieldCollector fields(build, stored);
  for (auto& [name, table] : stored.tables) {
    const StoredTable own = item_or_empty(build.tables, name);
    fields.collect(table.value, own.value);
    for (const auto& [place, values] : own.enums) {
      if (table.enums.contains(place)) table.enums[place] = merge_enums(values, table.enums[place]);
    }
  }
  for (const auto& [name, method] : stored.writes) fields.collect(method.request, item_or_empty(build.writes, name).request);
  return stored;
}

std::vector<std::string> migrations_with_new_options(const StoredSchema& stored, const StoredSchema& next) {
  std::vector<std::string> names;
  for (const auto& [name, before] : stored.tables) {
    const StoredTable* const after = next.find(name);
    const bool has_effect = before.is_migration() && before.since <= stored.version && !stored.is_dropped(name);
    if (has_effect && after != nullptr && after->options != before.options) names.push_back(name);
  }
  return names;
}

StoredSchema retired_part(StoredSchema stored) {
  std::erase_if(stored.tables, [&stored](const auto& table) { return table.second.dropped_since > stored.version; });
  std::erase_if(stored.writes, [&stored](const auto& method) { return method.second.until > stored.version; });
  stored.builds.clear();
  stored.format = SchemaFormat::first;  // so the build's hooks count as started
  return stored;
}

StoredSchema merge_schemas(const StoredSchema& stored, const StoredSchema& build, std::uint32_t version) {
  ASSERT(stored.version <= version);
  ASSERT(version <= build.version);
  StoredSchema merged{build.service, version, build.oldest_version, stored.generation + 1, build.tables, build.writes};
  merged.keys_since = build.keys_since;
  merged.format = build.format;
  merged.reads = build.reads;
  merged.hooks = build.hooks;
  for (const auto& [name, first] : stored.hooks) {
    if (first <= stored.version && merged.format == SchemaFormat::with_history) merged.hooks.emplace(name, first);
  }
  for (const auto& [name, table] : stored.tables) {
    if (!table.is_migration() || table.since <= stored.version) merged.tables.emplace(name, table);
  }
  merged.writes.insert(stored.writes.begin(), stored.writes.end());
  TypeMerger types(stored, build, merged);

  // A drop or an until() that the cluster has not reached is only the plan of a build, which the next one may change.
  for (auto& [name, table] : merged.tables) {
    const StoredTable before = item_or_empty(stored.tables, name);
    const StoredTable after = item_or_empty(build.tables, name);
    if (after.kind == TableKind::unknown) table = before;
    table.key = types.merge(before.key, after.key);
    // A copy's function may pass on the fields that the build has removed.
    table.value = types.merge(before.value.empty() ? stored_type_like(stored, build, after.value) : before.value, after.value);
    table.response = types.merge(before.response, after.response);
    for (const auto& [place, values] : before.enums) {
      if (after.kind != TableKind::unknown) table.enums[place] = merge_enums(values, table.enums[place]);
    }
    table.dropped_since =
        before.dropped_since <= std::max(stored.version, stored.oldest_version) ? before.dropped_since : after.dropped_since;
    table.discards_work = after.discards_work;
    table.unrelated_tasks = after.unrelated_tasks;
  }
  for (auto& [name, method] : merged.writes) {
    method.request = types.merge(item_or_empty(stored.writes, name).request, item_or_empty(build.writes, name).request);
  }

  // No row has the types that only clients see, so a build may replace them.
  const auto merge_or_replace = [&](const std::string& before, const std::string& after) {
    const bool is_kept = is_message_type(before) && is_message_type(after) && reads_type(stored, before, build, after);
    return types.merge(is_kept ? before : "", after);
  };
  for (auto& [name, method] : merged.writes) {
    method.response = merge_or_replace(item_or_empty(stored.writes, name).response, item_or_empty(build.writes, name).response);
  }
  for (auto& [name, method] : merged.reads) {
    const StoredMethod before = item_or_empty(stored.reads, name);
    method.request = merge_or_replace(before.request, method.request);
    method.response = merge_or_replace(before.response, method.response);
  }

  // An earlier build would stop at the first call of a write method that it lacks.
  const std::uint64_t hash = build.hash();
  const bool has_new_write = merged.writes.size() > stored.writes.size();
  const bool has_same_rules =
      version == stored.version && merged.format == stored.format && migrations_with_new_options(stored, merged).empty();
  for (const StoredBuild& earlier : stored.builds) {
    if (has_same_rules && earlier.hash != hash && !has_new_write) merged.builds.push_back(earlier);
  }
  merged.builds.push_back({hash, build.version});
  if (merged.format == SchemaFormat::with_history) mark_optional_tables(stored, build, merged);
  return merged;
}

}  // namespace service
