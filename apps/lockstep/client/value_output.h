// apps/lockstep/client/value_output.h: prints values in the formats of etcdctl's `--write-out` (backup reference §6.1).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep {

struct NamedValue {
  std::string_view json;  // the name in each format
  std::string_view field;
  std::string_view column;
  std::string exact;     // for programs: json and fields
  std::string shown;     // for people
  bool is_text = false;  // between quotes in json
};

// The text ends with a newline. Returns nullopt unless `form` is simple, json, fields or table.
std::optional<std::string> write_values(std::string_view form, const std::vector<NamedValue>& values);
// etcd's error message for an unknown format.
std::string unknown_form(std::string_view form);

// `25 kB`, `2.5 kB`: powers of 1000, with one decimal below 10.
std::string as_size(std::uint64_t bytes);

}  // namespace lockstep
