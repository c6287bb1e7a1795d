// apps/lockstepd/yaml_document.h: the first document of a YAML or JSON text, as plain values with their lines.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "core/base/result.h"

namespace lockstepd {

struct Setting {
  enum class Kind : std::uint8_t { nothing, text, list, map };

  std::string key;  // of a map
  std::size_t line = 0;
  Kind kind = Kind::nothing;
  std::string text = {};            // quotes and escapes are undone
  std::vector<Setting> parts = {};  // a key may come twice: the last one counts, as in etcd
  std::string anchor = {};          // that is defined here
  bool is_merged = false;           // a merge key (<<) has put it into its map
};

struct Document {
  Setting root;                    // a map; aliases and merge keys are expanded
  std::set<std::string> aliases;   // the anchors that are used
  std::string rest;                // further documents and stray text, which etcd ignores
  std::size_t rest_line = 0;       // 0: there is no rest
  bool has_replaced_text = false;  // with_ascii_punctuation() was applied (yaml_repairs.h)
};

// Time and memory are limited for any text. Requires: `text` is clean (file_text.h). The error begins with the line.
base::Result<Document> parse_yaml(const std::string& text);

}  // namespace lockstepd
