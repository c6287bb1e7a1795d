// core/node/gateway/json_tree.h: splits a JSON text into its values, without interpreting or copying them.
//
// A number keeps its digits, and an object keeps the order and the repetitions of its names, so a reader can refuse what it would otherwise
// have to round or drop. The syntax is that of RFC 8259, but a string's escapes and encoding are only checked when it is read, so that the
// error can name its field.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace node::inline lockstep_internal {

class JsonValue;

class JsonTree {
 public:
  // `text` must be one value, and outlives the tree. `invalid` names the line and the column.
  static base::Result<JsonTree> parse(std::string_view text);

  // The value points into the tree, which must not move meanwhile.
  JsonValue root() const;

 private:
  friend class JsonValue;
  class Parser;

  // The nodes are in the order of the text, so those inside a list or an object follow it.
  struct Node {
    std::uint32_t name_begin = 0;  // these four are positions in the text
    std::uint32_t name_end = 0;
    std::uint32_t begin = 0;
    std::uint32_t end = 0;
    std::uint32_t next = 0;  // the first node that is not inside this one
  };

  std::string_view text_;
  std::vector<Node> nodes_;
};

class JsonValue {
 public:
  // The value as it is written.
  std::string_view text() const { return tree_->text_.substr(node().begin, node().end - node().begin); }
  // The beginning of text(), for an error message.
  std::string excerpt() const;

  bool is_object() const { return text().front() == '{'; }
  bool is_list() const { return text().front() == '['; }
  bool is_string() const { return text().front() == '"'; }
  bool is_null() const { return text() == "null"; }
  bool is_boolean() const { return text() == "true" || text() == "false"; }
  bool is_number() const { return text().front() == '-' || (text().front() >= '0' && text().front() <= '9'); }

  // Fails unless the value is a string of valid UTF-8.
  base::Result<std::string> string() const;
  // Returns the contents of a string, and the text of any other value. Quotes are optional around numbers, for example.
  base::Result<std::string> unquoted() const { return is_string() ? string() : std::string(text()); }
  // Requires: the value is a member of an object.
  base::Result<std::string> name() const;

  // A range-based `for` visits the elements of a list or the members of an object.
  JsonValue begin() const { return {tree_, index_ + 1}; }
  JsonValue end() const { return {tree_, node().next}; }
  JsonValue operator*() const { return *this; }
  void operator++() { index_ = node().next; }
  bool operator==(const JsonValue& other) const = default;
  std::size_t size() const;

 private:
  friend class JsonTree;
  JsonValue(const JsonTree* tree, std::uint32_t index) : tree_(tree), index_(index) {}
  const JsonTree::Node& node() const { return tree_->nodes_[index_]; }

  const JsonTree* tree_;
  std::uint32_t index_;
};

inline JsonValue JsonTree::root() const { return {this, 0}; }

// Cuts a text of the client's for an error message, and makes it valid UTF-8.
std::string json_excerpt(std::string_view text);

}  // namespace node
