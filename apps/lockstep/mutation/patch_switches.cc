#include "apps/lockstep/mutation/patch_switches.h"

#include <algorithm>
#include <regex>
#include <utility>

#include "apps/lockstep/mutation/mutations.h"
#include "core/base/number.h"

namespace lockstep {

namespace {

constexpr std::size_t kNowhere = std::string::npos;

std::size_t closing_brace(std::string_view code, std::size_t open) {
  int depth = 0;
  for (std::size_t at = open; at < code.size(); ++at) {
    depth += code[at] == '{' ? 1 : code[at] == '}' ? -1 : 0;
    if (depth == 0) return at;
  }
  return code.size();
}

std::string switch_call(std::string_view function, unsigned number) {
  return "mutant::" + std::string(function) + "<" + std::to_string(number) + ">()";
}

}  // namespace

std::map<std::string, std::vector<Hunk>> hunks_of(std::string_view patch) {
  std::map<std::string, std::vector<Hunk>> files;
  std::vector<Hunk>* hunks = nullptr;
  while (!patch.empty()) {
    const std::string line(patch.substr(0, std::min(patch.find('\n'), patch.size() - 1) + 1));
    patch.remove_prefix(line.size());
    if (line.starts_with("diff ") || line.starts_with("--- a/")) hunks = nullptr;
    else if (line.starts_with("+++ b/")) hunks = &files[line.substr(6, line.find_first_of("\t\n") - 6)];
    else if (hunks != nullptr && line.starts_with("@@ -"))
      hunks->push_back({base::leading_number<std::size_t>(line.substr(4)).value_or(0), {}});
    else if (hunks != nullptr && !hunks->empty()) hunks->back().lines.push_back(line == "\n" ? " \n" : line);
  }
  return files;
}

SwitchedFile::SwitchedFile(std::string source) : source_(std::move(source)), code_(without_texts(source_)) { find_bodies(); }

void SwitchedFile::find_bodies() {
  static const std::regex kScope(R"(\bnamespace\b|(^|[\s>])(class|struct|union) [^(]*$)");
  // After a member initializer in braces, nothing is left of a constructor's head.
  static const std::regex kFunction(R"((\)|\bconst|\boverride|\bfinal|\bnoexcept|\) -> [^()]*|^)\s*$)");
  std::size_t head = 0;
  for (std::size_t at = code_.find_first_of(";{}"); at != kNowhere; at = code_.find_first_of(";{}", head)) {
    const std::string before = code_.substr(head, at - head);
    head = at + 1;
    if (code_[at] != '{' || std::regex_search(before, kScope)) continue;
    const std::size_t end = closing_brace(code_, at);
    if (std::regex_search(before, kFunction)) bodies_[at + 1].end = end;
    head = end + 1;
  }
}

base::Result<std::vector<SwitchedFile::Edit>> SwitchedFile::edits_of(const Hunk& hunk) const {
  std::string old;
  for (const std::string& line : hunk.lines) old += line.front() == '+' ? "" : line.substr(1);
  std::size_t stated = 0;
  for (std::size_t line = 1; line < hunk.line; ++line) stated = std::min(source_.find('\n', stated), source_.size()) + 1;
  const std::size_t after = source_.find(old, stated);
  const std::size_t before = source_.rfind(old, stated);
  std::size_t at = before == kNowhere || (after != kNowhere && after - stated < stated - before) ? after : before;
  if (at == kNowhere) return base::fail(base::Code::invalid, "the patch no longer applies");

  std::vector<Edit> edits;
  for (const std::string& line : hunk.lines) {
    const bool continues = !edits.empty() && edits.back().at + edits.back().length == at;
    if (line.front() != ' ' && !continues) edits.push_back({at, 0, {}});
    if (line.front() == '+') edits.back().text += line.substr(1);
    if (line.front() == '-') edits.back().length += line.size() - 1;
    if (line.front() != '+') at += line.size() - 1;
  }
  // A changed line may hold the function's head too.
  for (Edit& edit : edits) {
    const auto has_both = [&edit] { return edit.length > 0 && !edit.text.empty(); };
    for (; has_both() && source_[edit.at] == edit.text.front(); ++edit.at, --edit.length) edit.text.erase(0, 1);
    for (; has_both() && source_[edit.at + edit.length - 1] == edit.text.back(); --edit.length) edit.text.pop_back();
  }
  return edits;
}

base::Status SwitchedFile::add(unsigned number, const std::vector<Hunk>& hunks) {
  std::map<std::size_t, Body> bodies = bodies_;
  std::vector<Edit> declarations = declarations_;
  for (const Hunk& hunk : hunks) {
    const base::Result<std::vector<Edit>> edits = edits_of(hunk);
    if (!edits) return base::fail(edits.error());
    for (const Edit& edit : *edits) {
      const auto next = bodies.upper_bound(edit.at);
      if (next != bodies.begin() && edit.at + edit.length <= std::prev(next)->second.end) {
        std::prev(next)->second.edits[number].push_back(edit);
      } else if (edit.length == 0 && (edit.at == 0 || source_[edit.at - 1] == '\n')) {
        const auto is_same = [&edit](const Edit& other) { return other.text == edit.text; };
        if (std::ranges::none_of(declarations, is_same)) declarations.push_back(edit);
      } else {
        return base::fail(base::Code::invalid, "the patch changes something other than a function's body");
      }
    }
  }
  for (auto& [begin, body] : bodies) {
    const std::string code = body.edits.contains(number) ? without_texts("{" + edited(begin, body.end, body.edits[number]) + "}") : "{}";
    if (closing_brace(code, 0) + 1 != code.size()) return base::fail(base::Code::invalid, "the patch splits a function");
  }
  bodies_ = std::move(bodies);
  declarations_ = std::move(declarations);
  return {};
}

// The start of a statement that always runs before the code at `at`. It relies on the tree's indentation.
std::size_t SwitchedFile::statement_before(std::size_t at, std::size_t body_begin) const {
  static const std::regex kNoStart(R"(^(else\b|case\b|default\b|[{}.]))");
  static const std::regex kEndsStatement(R"((;|^ *\}|^(?! *switch).*(\)|else|do) \{)$)");
  std::size_t indent_max = kNowhere;
  for (std::size_t line = code_.rfind('\n', at - 1) + 1; line > body_begin; line = code_.rfind('\n', line - 2) + 1) {
    const std::size_t first = code_.find_first_not_of(' ', line);
    if (code_[first] == '\n' || first - line > indent_max) continue;
    indent_max = first - line;
    const std::size_t previous_end = code_.find_last_not_of(" \n", line - 1) + 1;
    const std::size_t previous = code_.rfind('\n', previous_end - 1) + 1;
    const bool follows_statement = std::regex_search(code_.substr(previous, previous_end - previous), kEndsStatement);
    const auto count = [&](char c) { return std::count(code_.data() + body_begin, code_.data() + first, c); };
    if (follows_statement && count('(') == count(')') && !std::regex_search(code_.substr(first, 8), kNoStart)) return first;
  }
  return body_begin;
}

std::string SwitchedFile::edited(std::size_t begin, std::size_t end, std::vector<Edit> edits) const {
  std::stable_sort(edits.begin(), edits.end(), [](const Edit& one, const Edit& other) { return one.at < other.at; });
  std::string out;
  for (const Edit& edit : edits) {
    out.append(source_, begin, edit.at - begin).append(edit.text);
    begin = edit.at + edit.length;
  }
  return out.append(source_, begin, end - begin);
}

std::set<std::pair<unsigned, unsigned>> SwitchedFile::rivals() const {
  std::set<std::pair<unsigned, unsigned>> pairs;
  for (const auto& [begin, body] : bodies_) {
    for (auto lower = body.edits.begin(); lower != body.edits.end(); ++lower) {
      for (auto higher = std::next(lower); higher != body.edits.end(); ++higher) pairs.emplace(lower->first, higher->first);
    }
  }
  return pairs;
}

std::string SwitchedFile::text() const {
  std::vector<Edit> all = declarations_;
  for (const auto& [begin, body] : bodies_) {
    std::string switched;
    std::vector<Edit> markers;
    for (const auto& [number, edits] : body.edits) {
      switched += " if (" + switch_call("is_chosen", number) + ") {" + edited(begin, body.end, edits) + "} else";
      for (const Edit& edit : edits) markers.push_back({statement_before(edit.at, begin), 0, switch_call("differs", number) + "; "});
    }
    if (!switched.empty()) all.push_back({begin, body.end - begin, switched + " {" + edited(begin, body.end, markers) + "}"});
  }
  return std::string(kMutantInclude) + edited(0, source_.size(), all);
}

}  // namespace lockstep
