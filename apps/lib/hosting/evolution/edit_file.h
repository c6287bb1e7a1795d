// apps/lib/hosting/evolution/edit_file.h: reads the rows that an operator wants to put or erase (docs/operating/editing-rows.md).
//
// Each is a JSON object as `dump` prints it. It may span lines, as `jq` writes it, and the objects may stand in an array.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/service/inspect/catalog.h"

namespace hosting::evolution::inline lockstep_internal {

struct EditLine {
  std::size_t number = 0;  // the number of the line on which it begins
  const service::TableInfo* table = nullptr;
  std::string key = {};
  // Both are encoded. nullopt stands for no row.
  std::optional<std::string> value = {};
  std::optional<std::string> expected = {};
  bool has_expectation = false;
  bool accepts_loss = false;  // the edit may drop what JSON cannot show
  bool has_raw_key = false;
  bool has_raw_value = false;
};

// `invalid` names the line. The results point into `catalog`.
base::Result<std::vector<EditLine>> parse_edit_file(std::string_view text, const std::vector<service::TableInfo>& catalog);

// Returns one encoding for all values that have the same fields, also inside each Any.
std::string canonical_value(const service::Shape& shape, const std::string& value);

// Whether a dump shows this value as JSON that gives other bytes, as with unknown fields. An operator would change them without seeing it.
bool is_changed_by_json(const service::Shape& shape, const std::string& value);

}  // namespace hosting::evolution
