#include "core/service/inspect/key_prefix.h"

#include <string>
#include <utility>

#include "core/node/gateway/json_tree.h"
#include "core/service/inspect/row_encoder.h"
#include "core/service/inspect/row_json.h"

namespace service::inline lockstep_internal {

base::Result<lockstep::detail::KeyRange> parse_key_prefix(const TableInfo& table, std::string_view text) {
  using lockstep::detail::KeyRange;
  if (text.empty() || table.key.kind == Shape::Kind::string) return KeyRange::with_prefix(std::string(text));
  if (table.key.kind == Shape::Kind::nothing || table.key.kind == Shape::Kind::unknown) {
    return base::fail(base::Code::invalid, "\"" + table.name + "\" has no keys that this build can compare; omit the prefix");
  }
  std::string json;
  if (text.starts_with('[')) json = text;
  else append_string_json(json, text);
  const base::Result<node::JsonTree> tree = node::JsonTree::parse(json);
  base::Result<KeyBeginning> key = tree ? encode_key_beginning(table.key, tree->root()) : base::fail(tree.error());
  if (!key) {
    return base::fail(base::Code::invalid,
                      "the prefix does not fit the keys of \"" + table.name + "\", which look like " + json_example(table.key));
  }
  return key->is_whole ? KeyRange{key->bytes, key->bytes + '\0'} : KeyRange::with_prefix(std::move(key->bytes));
}

}  // namespace service
