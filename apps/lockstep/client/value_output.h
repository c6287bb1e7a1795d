// apps/lockstep/client/value_output.h: a few values in the forms of etcd's `-w` (backup reference §6.1).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep {

struct NamedValue {
  std::string_view json;  // its names
  std::string_view field;
  std::string_view column;
  std::string exact;     // for programs: json and fields
  std::string shown;     // for people
  bool is_text = false;  // between quotes in json
};

// With the end of the last line. nullopt: there is no such form. Known are simple, json, fields and table.
std::optional<std::string> write_values(std::string_view form, const std::vector<NamedValue>& values);
// Why not, in etcd's words.
std::string unknown_form(std::string_view form);

// `25 kB`: thousands, and one digit behind the point below ten of them.
std::string as_size(std::uint64_t bytes);

}  // namespace lockstep
