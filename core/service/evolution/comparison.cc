#include "core/service/evolution/comparison.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "core/base/format.h"

namespace service::inline lockstep_internal {

namespace {

std::string_view take_element(std::string_view& type) {
  const std::string_view element = type.substr(0, type.find(','));
  type.remove_prefix(std::min(element.size() + 1, type.size()));
  return element;
}

std::string_view without_width(std::string_view element) { return element.substr(0, element.find_last_not_of("0123456789") + 1); }

std::string shown_field(const StoredField& field) {
  return "`" + (field.label == "singular" ? "" : field.label + " ") + (field.is_group ? "group " : "") + shown_type(field.type) + " " +
         field.name + "`" + (field.oneof.empty() ? "" : " in the oneof " + field.oneof);
}

// Whether the name of the field with this number has come from another number, or its old name has gone to another. A later field may take
// the name of one that it has replaced.
bool has_moved(const StoredMessage& before, const StoredMessage& after, int number) {
  const auto find_name = [](const StoredMessage& fields, const std::string& name) {
    return std::ranges::find_if(fields, [&name](const auto& field) { return field.second.name == name; });
  };
  const auto old = find_name(before, after.at(number).name);
  if (find_name(after, before.at(number).name) != after.end()) return true;
  return old != before.end() && (old->first > number || after.contains(old->first));
}

bool is_reserved(const StoredSchema& build, const std::string& type, int number) {
  const auto ranges = build.reserved.find(type);
  const auto has_number = [number](const std::pair<int, int>& range) { return range.first <= number && number < range.second; };
  return ranges != build.reserved.end() && std::ranges::any_of(ranges->second, has_number);
}

class SchemaComparison {
 public:
  SchemaComparison(const StoredSchema& stored, const StoredSchema& build, SchemaAge age = SchemaAge::current)
      : stored_(stored),
        build_(build),
        age_(age),
        compares_names_(age == SchemaAge::current && stored.format == SchemaFormat::with_history) {}

  void compare_tables() {
    for (const auto& [name, before] : stored_.tables) {
      if (before.is_migration()) continue;
      const StoredTable* const found = build_.find(name);
      const StoredTable after = found != nullptr ? *found : StoredTable();
      subject_ = "the " + std::string(to_text(before.kind != TableKind::unknown ? before.kind : TableKind::table));
      subject_ += " \"" + name + "\"";
      if (compare_drops(name, before, after)) compare_table(before, after);
    }
    for (const auto& [name, after] : build_.tables) {
      if (after.kind == TableKind::unknown && !stored_.tables.contains(name)) {
        doubts.push_back({"drop(\"" + name + "\") names no table of the schema", "check its spelling"});
      }
      if (after.kind != TableKind::index || after.since > stored_.version || stored_.tables.contains(name)) continue;
      subject_ = "the index \"" + name + "\"";
      add("is new, but would never be filled", "declare it with lockstep::since(" + next_version() + ")" + with_next_version());
    }
  }

  void compare_methods() {
    for (const auto& [name, before] : stored_.writes) {
      subject_ = "the write method " + name;
      const bool is_retired = stored_.is_retired(name);
      const std::string until = std::to_string(before.until);
      const std::string retire = "keep its handler, and retire it with .until(" + next_version() + ")" + with_next_version();
      const auto after = build_.writes.find(name);
      if (after == build_.writes.end()) {
        if (before.until <= build_.oldest_version) continue;
        if (!is_retired) add("is missing", retire);
        else add("is missing, but logs may hold its calls", "add oldest_version(" + until + ")");
      } else if (is_retired && after->second.until != before.until) {
        add("is retired since version " + until, "keep its .until(" + until + "), and give a new method another name");
      } else if (!is_retired && after->second.until <= stored_.version) {
        add("is retired without a new version", retire);
      } else {
        compare_types("request", before.request, after->second.request);
      }
    }
  }

  void compare_hooks() {
    if (stored_.format == SchemaFormat::first) return;
    for (const auto& [name, version] : build_.hooks) {
      if (version > stored_.version || stored_.hooks.contains(name)) continue;
      subject_ = "the hook " + name;
      const auto is_missing = [this, first = version](const auto& old) { return old.second == first && !build_.hooks.contains(old.first); };
      const auto missing = std::ranges::find_if(stored_.hooks, is_missing);
      const std::string if_renamed =
          missing != stored_.hooks.end() ? "if it is the one that has run as " + missing->first + ", keep that name; otherwise " : "";
      add("would never run, because the data has reached version " + std::to_string(version) + " without it",
          if_renamed + "give it the version " + next_version() + with_next_version());
    }

    for (const auto& [name, version] : stored_.hooks) {
      if (version > stored_.version || build_.hooks.contains(name)) continue;
      subject_ = "the hook " + name;
      const std::size_t comma = name.find(',');
      const auto has_its_name = [&, own = name](const auto& other) {
        return comma != std::string::npos && other.first.ends_with(own.substr(comma)) && !stored_.hooks.contains(other.first);
      };
      if (const auto moved = std::ranges::find_if(build_.hooks, has_its_name); moved != build_.hooks.end()) {
        add("has run, and would run again as " + moved->first, "keep its version; if that is a new hook, give it another name");
      } else if (version > build_.oldest_version) {
        add("is missing, so an earlier backup would never get its changes", "keep it until oldest_version() has reached its version");
      }
    }
  }

  // A member that ignores keys would execute a retry again.
  void compare_keys() {
    subject_ = "idempotency_keys()";
    const bool had_keys = stored_.keys_since <= stored_.version;
    if (had_keys == (build_.keys_since <= stored_.version)) return;
    if (had_keys) add("is missing or has moved, but clients rely on it", "keep it with since(" + std::to_string(stored_.keys_since) + ")");
    else add("is added without a new version", "give it since(" + next_version() + ")" + with_next_version());
  }

  void compare_types(const std::string& part, const std::string& before, const std::string& after) {
    if (is_message_type(before) && is_message_type(after)) return compare_messages(before, after);
    if (!is_message_type(before) && wider_type(before, after) == after) return;
    add("has changed its " + part + " from " + shown_type(before) + " to " + shown_type(after),
        "keep that type, or widen an integer with the same signedness; for any other type, " + std::string(kReplace));
  }

  std::vector<BreakingChange> changes;
  std::vector<BreakingChange> doubts;

 private:
  static constexpr const char* kReplace = "add one with a new name, and drop() this one";

  void add(const std::string& change, std::string remedy) { changes.push_back({subject_ + " " + change, std::move(remedy)}); }
  std::string next_version() const { return std::to_string(std::max(stored_.version + 1, build_.version)); }
  std::string with_next_version() const {
    return build_.version > stored_.version ? "" : ", and raise the service's version to " + next_version();
  }

  // Returns true if both declare the table, and agree on its past.
  bool compare_drops(const std::string& name, const StoredTable& before, const StoredTable& after) {
    const bool is_declared = after.kind != TableKind::unknown;
    const bool was_declared = before.kind != TableKind::unknown;
    const bool is_dropped = stored_.is_dropped(name);
    const std::string since = is_dropped ? std::to_string(before.dropped_since) : next_version();
    const std::string drop = "drop(\"" + name + "\", lockstep::since(" + since + "))";
    const bool is_forgotten = !is_declared && ((is_dropped && !was_declared) || before.dropped_since <= build_.oldest_version);
    if (is_forgotten) return false;

    if (is_dropped && is_declared && after.dropped_since != before.dropped_since) {
      add("was dropped in version " + since, "keep " + drop + ", and give a new one another name");
    } else if (!is_dropped && after.dropped_since <= stored_.version) {
      add("is dropped without a new version", "write " + drop + with_next_version());
    } else if (!was_declared) {
      if (after.kind == TableKind::index) add("has rows that an earlier release has left behind", "give the index another name");
    } else if (is_declared) {
      return true;
    } else if (before.is_removed || (before.is_optional && age_ == SchemaAge::any)) {
      return false;
    } else if (is_dropped) {
      add("is missing, but logs may hold entries that use it", "add oldest_version(" + since + ")");
    } else if (after.dropped_since != kNoVersion) {
      add("is in use until the version that drops it", "keep its declaration in this release");
    } else {
      add("is missing",
          "declare it again with that name, which identifies its rows; to erase them for good, also add " + drop + with_next_version());
    }
    return false;
  }

  void compare_table(const StoredTable& before, const StoredTable& after) {
    const std::string replace = std::string("keep it as it was, or ") + kReplace;
    if (before.kind != after.kind) return add("has changed its kind to " + std::string(to_text(after.kind)), replace);
    if (before.table != after.table) return add("has changed its table from \"" + before.table + "\"", replace);
    if (before.is_unique != after.is_unique) add(after.is_unique ? "has become unique" : "is no longer unique", replace);
    if (before.since != after.since && std::min(before.since, after.since) <= stored_.version) {
      add(base::format("has changed its since() from {} to {}", before.since, after.since), replace);
    }
    compare_types("key", before.key, after.key);
    compare_types(before.kind == TableKind::outbox ? "request" : "value", before.value, after.value);
    compare_types("response", before.response, after.response);
    for (const auto& [place, values] : before.enums) {
      if (after.enums.contains(place)) compare_enums("the enum in its " + std::string(without_width(place)), values, after.enums.at(place));
    }
  }

  // A name may replace another one, but only in the release that removes that.
  void compare_enums(const std::string& which, const StoredEnum& before, const StoredEnum& after) {
    std::map<int, std::string> removed;
    for (const auto& [name, value] : before) {
      if (value.is_removed) removed.emplace(value.number, name);
    }
    for (const auto& [name, value] : before) {
      if (!value.is_removed) removed.erase(value.number);
    }

    const auto is_kept = [&before](const auto& value) { return before.contains(value.first) && !before.at(value.first).is_removed; };
    const auto current = std::ranges::find_if(before, [](const auto& value) { return !value.second.is_removed; });
    const bool has_other_type = current != before.end() && !after.empty() && current->second.type != after.begin()->second.type;
    if (compares_names_ && has_other_type && std::ranges::none_of(after, is_kept)) {
      add("has changed " + which + " from " + current->second.type + " to " + after.begin()->second.type + ", which has other values",
          "add a new field; to rename an enum and all of its values, use two releases");
    }

    const auto compare_value = [&](const std::string& name, int number) {
      const std::string which_value = name + " in " + which;
      const auto known = before.find(name);
      if (known != before.end() && known->second.number != number) {
        add(base::format("has changed {} from {} to {}, but the stored values keep their numbers", which_value, known->second.number,
                         number),
            "give it its old number, and give new values unused ones");
      } else if (compares_names_ && known == before.end() && removed.contains(number)) {
        add("has given " + which_value + " the number " + std::to_string(number) + ", which rows may still have for " + removed.at(number),
            "give it a number that has never been used");
      }
    };
    for (const auto& [name, value] : after) compare_value(name, value.number);
  }

  // The parser takes an unknown number for an unknown field, so the row would seem to lack the field.
  void compare_closed_enum(const StoredField& before, const StoredField& after, const std::string& build_type) {
    for (const auto& [name, value] : before.values) {
      const auto has_its_number = [number = value.number](const auto& own) { return own.second.number == number; };
      if (value.is_removed || std::ranges::any_of(after.values, has_its_number)) continue;
      add("no longer has the value " + name + " for the field " + after.name + " of " + shown_type(build_type) + ", which rows may have",
          "keep it, because the enum is closed");
    }
  }

  // The stored values stay at their numbers, so a field would read those of another.
  void compare_names(const std::string& stored_type, const std::string& build_type) {
    const StoredMessage& fields = stored_.messages.at(stored_type);
    const StoredMessage& now = build_.messages.at(build_type);
    bool has_same_field = false;
    bool has_renamed_field = false;
    for (const auto& [number, after] : now) {
      const auto before = fields.find(number);
      if (before == fields.end()) continue;
      (before->second.name == after.name ? has_same_field : has_renamed_field) = true;
      if (before->second.name == after.name || !(before->second.is_removed || has_moved(fields, now, number))) continue;
      add("has given the field " + after.name + " of " + shown_type(build_type) + " the number " + std::to_string(number) +
              ", at which the data has the values of " + before->second.name,
          "keep the number of each field, and give a new field a number that has never been used; if several releases have only renamed fields, run those in turn");
    }

    // If one of the two names is in both schemas, this is no renamed message.
    const std::string old_name = "." + shown_type(stored_type);
    const bool is_another = old_name != build_type && (stored_.messages.contains(build_type) || build_.messages.contains(old_name));
    const auto is_well_known = [](const std::string& type) { return type.starts_with(".google.protobuf."); };
    const bool has_other_meaning = old_name != build_type && is_well_known(old_name) && is_well_known(build_type);
    if (has_other_meaning || (is_another && (has_renamed_field || (!has_same_field && !fields.empty())))) {
      add("has changed the message " + shown_type(stored_type) + " to " + shown_type(build_type) + ", which has other fields",
          std::string("keep the message, or ") + kReplace);
    }
  }

  void compare_old_fields(const StoredMessage& fields, const std::string& build_type) {
    const StoredMessage& now = build_.messages.at(build_type);
    std::map<std::string_view, int> numbers;
    for (const auto& [number, after] : now) numbers[after.name] = number;

    for (const auto& [number, before] : fields) {
      const bool is_relaxed = before.label == "required" && (!now.contains(number) || now.at(number).label == "optional");
      if (is_relaxed && build_.version <= stored_.version) {
        add("no longer has " + shown_field(before) + " in " + shown_type(build_type) + ", without which earlier builds cannot read it",
            "keep the field, or raise the service's version to " + next_version());
      }
      const auto moved = numbers.find(before.name);
      if (moved == numbers.end()) continue;
      // The cluster has accepted that number for the field, and has not moved it from there to this one.
      const auto there = fields.find(moved->second);
      if (there != fields.end() && there->second.name == before.name && (before.is_removed || !there->second.is_removed)) continue;
      if (compares_names_ && now.contains(number)) continue;  // compare_names() refuses another field at the old number
      if (age_ != SchemaAge::current || is_reserved(build_, build_type, number)) continue;
      add(base::format("has moved the field {} of {} from number {} to {}, but the stored values stay at the old number", before.name,
                       shown_type(build_type), number, moved->second),
          base::format("give it its old number; if the field is meant to begin empty, add `reserved {};` to the message", number));
    }
  }

  void compare_messages(const std::string& stored_type, const std::string& build_type) {
    if (!compared_.emplace(stored_type, build_type).second) return;
    const StoredMessage& fields = stored_.messages.at(stored_type);
    compare_old_fields(fields, build_type);
    if (compares_names_) compare_names(stored_type, build_type);
    // A oneof may get another name, but the same fields must exclude each other.
    std::map<std::string, std::string> new_oneofs = {{"", ""}};
    std::map<std::string, std::string> old_oneofs = new_oneofs;
    for (const auto& [number, after] : build_.messages.at(build_type)) {
      const auto found = fields.find(number);
      if (found == fields.end()) {
        if (after.label == "required") add("has the new field " + shown_field(after) + " in " + shown_type(build_type), "make it optional");
        continue;
      }
      const StoredField& before = found->second;
      const bool are_messages = is_message_type(before.type) && is_message_type(after.type);
      const bool has_same_label = before.label == after.label || (before.label == "required" && after.label == "optional");
      const bool has_same_oneof = new_oneofs.emplace(before.oneof, after.oneof).first->second == after.oneof &&
                                  old_oneofs.emplace(after.oneof, before.oneof).first->second == before.oneof;
      const bool is_wider = is_wider_field(before.type, after.type);
      if ((!are_messages && !is_wider && before.type != after.type) || !has_same_label || before.is_group != after.is_group ||
          !has_same_oneof) {
        add("has changed field " + std::to_string(number) + " of " + shown_type(build_type) + " from " + shown_field(before) + " to " +
                shown_field(after),
            "keep or remove the old field, and give the new one a number that has never been used");
      } else if (stored_.format == SchemaFormat::with_history && before.default_value != after.default_value) {
        add("has changed the default of " + shown_field(before) + " in " + shown_type(build_type) + ", which stored rows rely on",
            "keep the default, or add a new field");
      } else if (are_messages) {
        compare_messages(before.type, after.type);
      } else if (is_wider && build_.version <= stored_.version) {
        add("has widened " + shown_field(before) + " in " + shown_type(build_type) + ", whose large values earlier builds cannot read",
            "raise the service's version to " + next_version());
      } else {
        compare_enums("the field " + after.name + " of " + shown_type(build_type), before.values, after.values);
        if (compares_names_ && before.type == "closed-enum") compare_closed_enum(before, after, build_type);
      }
    }
  }

  const StoredSchema& stored_;
  const StoredSchema& build_;
  const SchemaAge age_;
  const bool compares_names_;
  std::string subject_;  // the table or method that is being compared
  std::set<std::pair<std::string, std::string>> compared_;
};

}  // namespace

std::string shown_type(const std::string& type) {
  if (is_message_type(type)) return type.substr(1, type.find('~') - 1);
  return type.find(',') != std::string::npos ? "<" + type + ">" : type;
}

// These are varints, so the two widths have the same bytes.
bool is_wider_field(std::string_view before, std::string_view after) {
  return (before == "int32" && after == "int64") || (before == "uint32" && after == "uint64") || (before == "sint32" && after == "sint64");
}

std::optional<std::string> wider_type(std::string_view one, std::string_view other) {
  std::string wider;
  while (!one.empty() || !other.empty()) {
    const std::string_view first = take_element(one);
    const std::string_view second = take_element(other);
    if (without_width(first) != without_width(second)) return std::nullopt;
    wider.append(wider.empty() ? "" : ",").append(std::pair(first.size(), first) < std::pair(second.size(), second) ? second : first);
  }
  return wider;
}

BreakingChange too_old(std::uint64_t version, std::uint32_t oldest_version) {
  const std::string oldest = std::to_string(oldest_version);
  return {"the data has version " + std::to_string(version) + ", but this build has oldest_version(" + oldest + ")",
          "first run the release of version " + oldest + " on all members, until lockstep_service_version shows " + oldest +
              "; if this is that release, lower its oldest_version()"};
}

std::vector<BreakingChange> breaking_changes(const StoredSchema& stored, const StoredSchema& build, SchemaAge age) {
  if (stored.service != build.service) return {{"the service " + stored.service + " has become " + build.service, "keep its name"}};
  if (stored.version > build.version) {
    return {{base::format("the version has gone back from {} to {}", stored.version, build.version), "run a later build"}};
  }
  if (std::max(stored.version, stored.oldest_version) < build.oldest_version) return {too_old(stored.version, build.oldest_version)};

  SchemaComparison comparison(stored, build, age);
  comparison.compare_tables();
  comparison.compare_methods();
  comparison.compare_hooks();
  for (BreakingChange& one : changes_of_migrations(stored, build)) comparison.changes.push_back(std::move(one));
  comparison.compare_keys();
  // The version rises in steps, and the first one already stores the schema of the last.
  if (!comparison.changes.empty() && !stored.builds.empty() && stored.builds.back().version > build.version) {
    return {{"the cluster is on its way to version " + std::to_string(stored.builds.back().version), "run a later build"}};
  }
  return std::move(comparison.changes);
}

std::vector<BreakingChange> doubtful_changes(const StoredSchema& stored, const StoredSchema& build) {
  SchemaComparison comparison(stored, build);
  comparison.compare_tables();
  comparison.compare_methods();
  for (BreakingChange& one : changes_for_clients(stored, build)) comparison.doubts.push_back(std::move(one));
  return std::move(comparison.doubts);
}

bool reads_type(const StoredSchema& stored, const std::string& stored_type, const StoredSchema& build, const std::string& build_type) {
  SchemaComparison comparison(stored, build);
  comparison.compare_types("value", stored_type, build_type);
  return comparison.changes.empty();
}

base::Status check_fit(const StoredSchema& stored, const StoredSchema& build, SchemaAge age) {
  if (std::ranges::count(stored.builds, in_format(build, stored.format).hash(), &StoredBuild::hash) > 0) return {};
  std::string text;
  for (const BreakingChange& one : breaking_changes(stored, build, age))
    text += (text.empty() ? "" : ". Also, ") + one.change + "; " + one.remedy;
  return text.empty() ? base::Status() : base::fail(base::Code::invalid, "this build does not fit the stored schema: " + text);
}

}  // namespace service
