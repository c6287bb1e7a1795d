// Defines changes_for_clients() (comparison.h).
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/service/evolution/comparison.h"

namespace service::inline lockstep_internal {

namespace {

// A member accepts both names of a field in JSON, and prints one.
bool has_same_names(const StoredField& one, const StoredField& other) { return one.name == other.name && one.json_name == other.json_name; }

class ClientComparison {
 public:
  ClientComparison(const StoredSchema& stored, const StoredSchema& build) : stored_(stored), build_(build) {}

  void compare_method(const std::string& name, const StoredMethod& before, bool is_write) {
    if (before.until <= stored_.version) return;
    method_ = name;
    const auto& same_kind = is_write ? build_.writes : build_.reads;
    const auto& methods = same_kind.contains(name) ? same_kind : build_.writes;
    if (const auto after = methods.find(name); after != methods.end()) {
      compare_messages(before.request, after->second.request);
      compare_messages(before.response, after->second.response);
    } else if (!is_write && before.until > build_.version) {
      changes.push_back({"the method " + name + " is missing, so its calls will fail", "keep it until no client calls it"});
    }
  }

  std::vector<BreakingChange> changes;

 private:
  void compare_messages(const std::string& stored_type, const std::string& build_type) {
    if (!is_message_type(stored_type) || !is_message_type(build_type) || !compared_.emplace(stored_type, build_type).second) return;
    const StoredMessage& fields = build_.messages.at(build_type);
    for (const auto& [number, before] : stored_.messages.at(stored_type)) {
      if (before.is_removed) continue;
      const auto after = fields.find(number);
      const std::string change = after == fields.end() ? "is removed" : change_of(before, after->second);
      if (!change.empty()) {
        changes.push_back(
            {"the field " + before.name + " of " + shown_type(build_type) + ", which clients of " + method_ + " see, " + change,
             "keep it as it was until no client uses it"});
      }
      if (after != fields.end()) compare_messages(before.type, after->second.type);
    }
  }

  // Returns an empty string if no client notices a change.
  static std::string change_of(const StoredField& before, const StoredField& after) {
    const auto is_list = [](const StoredField& field) {
      return field.label == "repeated" || field.label == "packed" || field.label == "map";
    };
    const bool are_messages = is_message_type(before.type) && is_message_type(after.type);
    const bool has_other_type = !are_messages && before.type != after.type;
    if (is_wider_field(before.type, after.type)) return "has 64 bits, so JSON has it as a string, and older clients cut its large values";
    if (has_other_type || is_list(before) != is_list(after)) return "has another type";
    if (!has_same_names(before, after)) return "has another name in JSON";
    for (const auto& [name, value] : before.values) {
      const auto own = after.values.find(name);
      if (value.is_removed || (own != after.values.end() && own->second.number == value.number)) continue;
      return (own == after.values.end() ? "has lost the value " : "has renumbered the value ") + name;
    }
    return {};
  }

  const StoredSchema& stored_;
  const StoredSchema& build_;
  std::string method_;  // the one that is being compared
  std::set<std::pair<std::string, std::string>> compared_;
};

}  // namespace

// Format 1 does not say which fields the last release had.
std::vector<BreakingChange> changes_for_clients(const StoredSchema& stored, const StoredSchema& build) {
  if (stored.format == SchemaFormat::first) return {};
  ClientComparison comparison(stored, build);
  for (const auto& [name, method] : stored.writes) comparison.compare_method(name, method, true);
  for (const auto& [name, method] : stored.reads) comparison.compare_method(name, method, false);
  return std::move(comparison.changes);
}

}  // namespace service
