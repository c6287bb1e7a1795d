// apps/lib/hosting/settings/yaml_document.h: parses the first document of a YAML or JSON text into plain values with line numbers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "core/base/result.h"

namespace hosting::inline lockstep_internal {

struct Setting {
  enum class Kind : std::uint8_t { nothing, text, list, map };

  std::string key;  // set for an entry of a map
  std::size_t line = 0;
  Kind kind = Kind::nothing;
  std::string text = {};            // unquoted and unescaped
  std::vector<Setting> parts = {};  // a key may repeat: the last one wins, as in etcd
  std::string anchor = {};          // the anchor defined on this node
  bool is_merged = false;           // added to its map by a merge key (<<)
};

struct Document {
  Setting root;                   // a map; aliases and merge keys are expanded
  std::set<std::string> aliases;  // the anchors that are used
  std::string rest;               // further documents and stray text, which etcd ignores
  std::size_t rest_line = 0;      // 0: there is no rest
};

// Takes limited time and memory for any input. Requires: `text` comes from clean_text() (file_text.h). An error starts with the line
// number.
base::Result<Document> parse_yaml(const std::string& text);

}  // namespace hosting
