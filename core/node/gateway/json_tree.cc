#include "core/node/gateway/json_tree.h"

#include <algorithm>
#include <utility>

#include "core/base/utf8.h"
#include "core/node/gateway/json_string.h"
#include "core/node/gateway/json_syntax.h"

namespace node::inline lockstep_internal {
namespace {

constexpr int kJsonTreeDepthMax = 256;  // each of a message's 100 levels may be an object in a list
constexpr std::size_t kJsonExcerptBytes = 60;

base::Result<std::string> json_string_contents(std::string_view quoted) {
  const std::string_view contents = quoted.substr(1, quoted.size() - 2);
  if (!base::is_utf8(contents)) return base::fail(base::Code::invalid, "the text " + json_excerpt(quoted) + " is not UTF-8");
  return unescaped_json(contents);
}

// For the usual causes of a syntax error at the beginning of `rest`.
std::string_view json_remedy(std::string_view rest) {
  if (rest.starts_with('\'') || rest.starts_with("\u201C") || rest.starts_with("\u2018")) return "; use straight double quotes";
  if (rest.starts_with('/') || rest.starts_with('#')) return "; JSON has no comments";
  if (rest.starts_with("```")) return "; remove the Markdown code fence";
  if (rest.starts_with("\u00A0")) return "; replace the no-break space with a space";
  if (rest.starts_with('\0')) return "; the text has a zero byte, so it may be UTF-16: send UTF-8";
  return {};
}

}  // namespace

// Each function that returns a bool has either consumed what it names, or set the fault.
class JsonTree::Parser {
 public:
  explicit Parser(std::string_view text) : text_(text) {}

  base::Result<JsonTree> run() {
    if (!take_value({}, 0)) return base::fail(base::Code::invalid, std::move(fault_));
    skip_blanks();
    if (at_ < text_.size() && !expected("the end of the text")) return base::fail(base::Code::invalid, std::move(fault_));
    JsonTree tree;
    tree.text_ = text_;
    tree.nodes_ = std::move(nodes_);
    return tree;
  }

 private:
  char peek() const { return at_ < text_.size() ? text_[at_] : '\0'; }
  std::uint32_t position() const { return static_cast<std::uint32_t>(at_); }
  void skip_blanks() { at_ = text_.size() - without_blanks_before(text_.substr(at_)).size(); }

  // Consumes the character if it is the next one after blanks.
  bool take(char wanted) {
    skip_blanks();
    if (peek() != wanted) return false;
    ++at_;
    return true;
  }

  // `node` has the value's name, if it has one.
  bool take_value(Node node, int depth) {
    skip_blanks();
    node.begin = position();
    const std::size_t index = nodes_.size();
    nodes_.push_back(node);
    const char first = peek();
    if (!(first == '{' || first == '[' ? take_container(depth) : take_scalar())) return false;
    nodes_[index].end = position();
    nodes_[index].next = static_cast<std::uint32_t>(nodes_.size());
    return true;
  }

  bool take_container(int depth) {
    if (depth == kJsonTreeDepthMax) return fail("it nests more than " + std::to_string(kJsonTreeDepthMax) + " objects and lists");
    const bool is_object = text_[at_++] == '{';
    const char closing = is_object ? '}' : ']';
    if (take(closing)) return true;
    do {
      skip_blanks();
      if (peek() == closing) return fail("a comma precedes this bracket; remove the comma");
      Node node;
      if ((is_object && !take_name(node)) || !take_value(node, depth + 1)) return false;
    } while (take(','));
    return take(closing) || expected(is_object ? "`,` or `}`" : "`,` or `]`");
  }

  bool take_name(Node& node) {
    node.name_begin = position();
    if (peek() != '"') return expected("a name in double quotes");
    if (!take_string()) return false;
    node.name_end = position();
    return take(':') || expected("`:`");
  }

  bool take_scalar() {
    if (peek() == '"') return take_string();
    const std::string_view word = next_word();
    if (word == "NaN" || word.ends_with("Infinity")) return expected("quotes around NaN and Infinity");
    if (word != "true" && word != "false" && word != "null" && !is_number(word))
      return expected(R"(a value like "text", 10, -0.5, true or null)");
    at_ += word.size();
    return true;
  }

  bool take_string() {
    for (std::size_t end = at_ + 1; end < text_.size(); end += text_[end] == '\\' ? 2 : 1) {
      if (static_cast<unsigned char>(text_[end]) < 0x20)
        return fail(R"(this string has a line break or a control character; close its quote, or use an escape such as \n)");
      if (text_[end] != '"') continue;
      at_ = end + 1;
      return true;
    }
    return fail("this quote is not closed");
  }

  std::string_view next_word() const {
    const auto is_in_word = [](char c) {
      return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '$' || c == '+' || c == '-' ||
             c == '.';
    };
    const std::string_view rest = text_.substr(at_);
    return {rest.begin(), std::ranges::find_if_not(rest, is_in_word)};
  }

  static bool is_number(std::string_view word) {
    const base::Result<std::string_view> value = well_formed_json(word);
    return value && value->size() == word.size();
  }

  bool expected(std::string_view what) {
    const std::string_view rest = text_.substr(at_);
    const std::string found = rest.empty() ? "the text ends" : "found " + json_excerpt(rest.substr(0, rest.find_first_of("\r\n")));
    return fail("expected " + std::string(what) + ", but " + found + std::string(json_remedy(rest)));
  }

  bool fail(const std::string& why) {
    const std::string_view before = text_.substr(0, at_);
    const std::size_t line_begin = before.rfind('\n') + 1;  // 0 in the first line
    fault_ =
        "line " + std::to_string(1 + std::ranges::count(before, '\n')) + ", column " + std::to_string(1 + at_ - line_begin) + ": " + why;
    return false;
  }

  const std::string_view text_;
  std::size_t at_ = 0;
  std::vector<Node> nodes_;
  std::string fault_;
};

base::Result<JsonTree> JsonTree::parse(std::string_view text) {
  if (text.size() > UINT32_MAX) return base::fail(base::Code::invalid, "it has more than 4 GiB");
  return Parser(text).run();
}

std::string JsonValue::excerpt() const { return json_excerpt(text()); }

base::Result<std::string> JsonValue::string() const {
  if (!is_string()) return base::fail(base::Code::invalid, "expected a string, but found " + excerpt());
  return json_string_contents(text());
}

base::Result<std::string> JsonValue::name() const {
  return json_string_contents(tree_->text_.substr(node().name_begin, node().name_end - node().name_begin));
}

std::size_t JsonValue::size() const {
  std::size_t count = 0;
  for (JsonValue inner = begin(); inner != end(); ++inner) ++count;
  return count;
}

std::string json_excerpt(std::string_view text) {
  std::string excerpt = base::to_valid_utf8(text.substr(0, kJsonExcerptBytes));
  std::ranges::replace_if(excerpt, [](char c) { return static_cast<unsigned char>(c) < 0x20; }, ' ');
  return text.size() > kJsonExcerptBytes ? excerpt + "..." : excerpt;
}

}  // namespace node
