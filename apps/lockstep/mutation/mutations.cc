#include "apps/lockstep/mutation/mutations.h"

#include <algorithm>
#include <array>
#include <optional>
#include <regex>
#include <utility>

#include "core/base/assert.h"

namespace lockstep {

namespace {

// The first also records that the mutant would change the run. The second leaves that to the third, which follows the removed operand.
constexpr std::string_view kOn = "mutant::is_on<{N}>()";
constexpr std::string_view kChosen = "mutant::is_chosen<{N}>()";
constexpr std::string_view kDiffers = "mutant::differs<{N}>()";

}  // namespace

std::string without_texts(std::string_view source) {
  std::string out(source);
  const auto blank = [&out](std::size_t first, std::size_t last) {
    for (std::size_t i = first; i < std::min(last, out.size()); ++i) {
      if (out[i] != '\n') out[i] = ' ';
    }
    return last;
  };
  const auto end_of = [source](std::string_view what, std::size_t from) {
    const std::size_t found = source.find(what, from);
    return found == std::string_view::npos ? source.size() : found + what.size();
  };
  std::size_t at = 0;
  while (at < source.size()) {
    const std::string_view rest = source.substr(at);
    if (rest.substr(0, 2) == "//") {
      at = blank(at, end_of("\n", at));
    } else if (rest.substr(0, 2) == "/*") {
      at = blank(at, end_of("*/", at));
    } else if (rest.substr(0, 2) == "R\"") {
      const std::size_t open = source.find('(', at);
      at = blank(at, end_of(")" + std::string(source.substr(at + 2, open - at - 2)) + "\"", open));
    } else if (rest[0] == '"' || (rest[0] == '\'' && (at == 0 || std::isalnum(static_cast<unsigned char>(source[at - 1])) == 0))) {
      std::size_t end = at + 1;
      while (end < source.size() && source[end] != rest[0] && source[end] != '\n') end += source[end] == '\\' ? 2 : 1;
      at = blank(at + 1, end) + 1;  // the quotes stay, to mark an operand
    } else if (rest[0] == '#' && (at == 0 || source[at - 1] == '\n')) {
      at = blank(at, end_of("\n", at));
    } else {
      ++at;
    }
  }
  return out;
}

namespace {

// The end of the expression at `first`: the first of `stops` or closing bracket outside brackets. nullopt if it is not in this line.
std::optional<std::size_t> end_of_operand(std::string_view line, std::size_t first, std::initializer_list<std::string_view> stops) {
  int depth = 0;
  for (std::size_t at = first; at < line.size(); ++at) {
    const char c = line[at];
    if (c == '(' || c == '[' || c == '{') ++depth;
    if (c == ')' || c == ']' || c == '}') {
      if (depth == 0) return at;
      --depth;
    }
    if (depth > 0) continue;
    if (c == ';' || c == ',') return at;
    for (const std::string_view stop : stops) {
      if (line.substr(at, stop.size()) == stop) return at;
    }
  }
  return std::nullopt;
}

bool is_balanced(std::string_view line) {
  int depth = 0;
  for (const char c : line) {
    depth += (c == '(' || c == '{' || c == '[') ? 1 : (c == ')' || c == '}' || c == ']') ? -1 : 0;
    if (depth < 0) return false;
  }
  return depth == 0;
}

// Finds the mutations of one line.
class Line {
 public:
  // `source` and `code` begin at `offset` of the file. `is_statement`: a statement begins with it.
  Line(std::string_view source, std::string_view code, std::size_t offset, std::size_t number, bool is_statement)
      : source_(source), code_(code), offset_(offset), number_(number), is_statement_(is_statement) {}

  std::vector<Mutation> find() {
    // Skip declarations, assertions, logging and coverage probes.
    static const std::regex kNoBehaviour(R"(\b(template|static_assert|constexpr|operator|using|ASSERT|DASSERT|reached|case)\b|\.log\()");
    if (has(kNoBehaviour)) return {};
    compare();
    count();
    forget_condition();
    forget_part(" && ", {" && ", " || ", " ? "}, "(" + std::string(kChosen) + " || (", ") || !" + std::string(kDiffers) + ")");
    forget_part(" || ", {" || ", " ? "}, "(!" + std::string(kChosen) + " && (", ") && " + std::string(kDiffers) + ")");
    forget_statement();
    answer();
    exchange();
    return std::move(found_);
  }

 private:
  using Match = std::match_results<std::string_view::const_iterator>;

  bool has(const std::regex& pattern) const { return std::regex_search(code_.begin(), code_.end(), pattern); }
  template <typename Visit>
  void for_each_match(const std::regex& pattern, const Visit& visit) const {
    const std::regex_iterator<std::string_view::const_iterator> end;
    for (std::regex_iterator<std::string_view::const_iterator> it(code_.begin(), code_.end(), pattern); it != end; ++it) visit(*it);
  }
  static std::size_t at(const Match& match, std::size_t group) { return static_cast<std::size_t>(match.position(group)); }
  Mutation::Edit edit(std::size_t at, std::size_t length, std::string text) const { return {offset_ + at, length, std::move(text)}; }
  void add(std::string what, std::vector<Mutation::Edit> edits) {
    found_.push_back({number_, std::move(what), std::string(source_.substr(source_.find_first_not_of(' '))), std::move(edits)});
  }

  // Replaces an operator without having to find the ends of its operands: `a < Compare() > b` is `(a < Compare()) > b`.
  void compare() {
    struct Exchange {
      std::string_view written;
      std::string_view planted;
      std::string_view orders;
      std::string_view left;
      std::string_view right;
    };
    static constexpr std::array kExchanges{
        Exchange{"<", "<=", "Order::less, mutant::Order::not_more", "< ", " >"},
        Exchange{"<=", "<", "Order::not_more, mutant::Order::less", "< ", " >"},
        Exchange{">", ">=", "Order::more, mutant::Order::not_less", "< ", " >"},
        Exchange{">=", ">", "Order::not_less, mutant::Order::more", "< ", " >"},
        Exchange{"==", "!=", "Order::same, mutant::Order::other", "== ", " =="},
        Exchange{"!=", "==", "Order::other, mutant::Order::same", "== ", " =="},
    };
    static const std::regex kOperator(" (<|<=|>|>=|==|!=) ");
    for_each_match(kOperator, [this](const Match& match) {
      const std::string written = match.str(1);
      const auto* const other =
          std::find_if(kExchanges.begin(), kExchanges.end(), [&](const Exchange& one) { return one.written == written; });
      std::string text(other->left);
      text.append("mutant::Compare<{N}, mutant::").append(other->orders).append(">()").append(other->right);
      add("`" + written + "` is `" + std::string(other->planted) + "`", {edit(at(match, 1), written.size(), std::move(text))});
    });
  }
  void count() {
    static const std::regex kOne(R"( [+-] (1)(?![\w.']))");
    for_each_match(kOne, [this](const Match& match) {
      add("`" + match.str().substr(1) + "` is missing", {edit(at(match, 1), 1, "mutant::one<{N}>()")});
    });
  }
  void forget_condition() {
    static const std::regex kIf(R"(\bif \()");
    static const std::regex kDeclares(R"([\w>&*] [&*]?\w+ = |;)");
    for_each_match(kIf, [this](const Match& match) {
      const std::size_t first = at(match, 0) + 4;
      const std::optional<std::size_t> last = end_of_operand(code_, first, {});
      if (!last || code_[*last] != ')') return;
      const std::string condition(code_.substr(first, *last - first));
      if (std::regex_search(condition, kDeclares)) return;
      add("the condition never holds",
          {edit(first, 0, "!" + std::string(kChosen) + " && ("), edit(*last, 0, ") && " + std::string(kDiffers))});
    });
  }
  void forget_part(std::string_view joint, std::initializer_list<std::string_view> stops, const std::string& before,
                   const std::string& after) {
    for (std::size_t found = code_.find(joint); found != std::string_view::npos; found = code_.find(joint, found + 1)) {
      const std::size_t first = found + joint.size();
      const std::optional<std::size_t> last = end_of_operand(code_, first, stops);
      if (!last || *last <= first) continue;
      add("`" + std::string(joint.substr(1)) + std::string(source_.substr(first, *last - first)) + "` is missing",
          {edit(first, 0, before), edit(*last, 0, after)});
    }
  }
  void forget_statement() {
    static const std::regex kStatement(R"(^ +(\+\+|--)?[\w:.>\[\]-]+(\(.*\);|( [+-]?= .*)?;)$)");
    static const std::regex kOther(R"(^ +(return|break|continue|delete|throw|default|else|do|public:|private:|protected:)\b)");
    if (!is_statement_ || !has(kStatement) || has(kOther) || !is_balanced(code_)) return;
    const std::size_t first = code_.find_first_not_of(' ');
    add("the statement is missing", {edit(first, 0, "if (!" + std::string(kOn) + ") ")});
  }
  void answer() {
    static const std::regex kReturn(R"(\breturn (true|false);)");
    for_each_match(kReturn, [this](const Match& match) {
      const bool is_true = match.str(1) == "true";
      add(is_true ? "`true` is `false`" : "`false` is `true`",
          {edit(at(match, 1), match.str(1).size(), (is_true ? "!" : "") + std::string(kOn))});
    });
  }
  void exchange() {
    static const std::regex kTwo(R"([\w>]\(([a-z]\w*(?:\.\w+)*), ([a-z]\w*(?:\.\w+)*)\))");
    for_each_match(kTwo, [this](const Match& match) {
      const std::string a = match.str(1);
      const std::string b = match.str(2);
      const std::string_view before = code_.substr(0, at(match, 0) + 1);
      if (a == b || before.ends_with("std::min") || before.ends_with("std::max")) return;  // the same either way
      add("`" + a + "` and `" + b + "` are exchanged", {edit(at(match, 1), a.size(), "mutant::either<{N}>(" + b + ", " + a + ")"),
                                                        edit(at(match, 2), b.size(), "mutant::either<{N}>(" + a + ", " + b + ")")});
    });
  }

  const std::string_view source_;
  const std::string_view code_;
  const std::size_t offset_;
  const std::size_t number_;
  const bool is_statement_;
  std::vector<Mutation> found_;
};

std::string numbered(std::string text, unsigned number) {
  constexpr std::string_view kPlace = "{N}";
  for (std::size_t at = text.find(kPlace); at != std::string::npos; at = text.find(kPlace, at))
    text.replace(at, kPlace.size(), std::to_string(number));
  return text;
}

}  // namespace

std::vector<Mutation> find_mutations(std::string_view source) {
  const std::string code = without_texts(source);
  std::vector<Mutation> out;
  std::size_t number = 0;
  char before = ' ';  // the last character of code
  for (std::size_t begin = 0; begin < source.size();) {
    const std::size_t end = std::min(source.find('\n', begin), source.size());
    std::string_view line = std::string_view(code).substr(begin, end - begin);
    line = line.substr(0, line.find_last_not_of(' ') + 1);  // without a comment's blanks
    ++number;
    if (!line.empty()) {
      const bool is_statement = before == ';' || before == '{' || before == '}';
      std::vector<Mutation> found = Line(source.substr(begin, line.size()), line, begin, number, is_statement).find();
      std::move(found.begin(), found.end(), std::back_inserter(out));
      before = line.back();
    }
    begin = end + 1;
  }
  return out;
}

std::string plant(std::string_view source, std::vector<Planted> mutations) {
  std::sort(mutations.begin(), mutations.end(), [](const Planted& a, const Planted& b) { return a.mutation.begin() < b.mutation.begin(); });
  std::string out(kMutantInclude);
  std::size_t done = 0;
  for (const Planted& one : mutations) {
    for (const Mutation::Edit& edit : one.mutation.edits) {
      ASSERT(edit.at >= done);
      out.append(source.substr(done, edit.at - done)).append(numbered(edit.text, one.number));
      done = edit.at + edit.length;
    }
  }
  return out.append(source.substr(done));
}

std::string_view mutant_header() {
  return R"(// The mutants that this process enables: the numbers in LOCKSTEP_MUTANT, separated by commas.
// With LOCKSTEP_SURVEY, each simulated run and the process's exit append a line to that file: the mutants that would have changed it.
#pragma once
#pragma GCC system_header
#include <cstdio>
#include <cstdlib>
#pragma GCC diagnostic ignored "-Wparentheses"
#pragma GCC diagnostic ignored "-Wshadow"
#pragma GCC diagnostic ignored "-Wsign-compare"

namespace mutant {

inline constexpr int kNumbersMax = 1 << 14;
struct Chosen {
  bool is_on[kNumbersMax] = {};
  Chosen() {
    for (char* text = std::getenv("LOCKSTEP_MUTANT"); text != nullptr && *text >= '0' && *text <= '9'; text += *text == ',') {
      is_on[std::strtol(text, &text, 10) % kNumbersMax] = true;
    }
  }
};
inline const Chosen chosen;

struct Survey {
  bool has_differed[kNumbersMax] = {};
  void write() {
    const char* const path = std::getenv("LOCKSTEP_SURVEY");
    std::FILE* const file = path == nullptr ? nullptr : std::fopen(path, "a");
    if (file == nullptr) return;
    for (int number = 0; number < kNumbersMax; ++number) {
      if (has_differed[number]) std::fprintf(file, "%d ", number);
    }
    std::fputs("\n", file);
    std::fclose(file);
  }
  ~Survey() { write(); }
};
inline Survey survey;
// The simulator calls these around each run (apps/lib/runs/isolated_run.cc).
extern "C" [[gnu::used]] inline void lockstep_preload_begin() {
  for (bool& one : survey.has_differed) one = false;
}
extern "C" [[gnu::used]] inline void lockstep_preload_end() { survey.write(); }

template <int N>
bool is_chosen() {
  return chosen.is_on[N];
}
template <int N>
bool differs() {
  return survey.has_differed[N] = true;
}
template <int N>
bool is_on() {
  return differs<N>() && is_chosen<N>();
}
template <int N>
int one() {
  return is_on<N>() ? 0 : 1;
}
template <int N, typename T>
const T& either(const T& planted, const T& written) {
  return is_on<N>() ? planted : written;
}

enum class Order { less, not_more, more, not_less, same, other };

template <Order order, typename A, typename B>
bool holds(const A& a, const B& b) {
  if constexpr (order == Order::less) return a < b;
  else if constexpr (order == Order::not_more) return a <= b;
  else if constexpr (order == Order::more) return a > b;
  else if constexpr (order == Order::not_less) return a >= b;
  else if constexpr (order == Order::same) return a == b;
  else return a != b;
}

template <int N, Order written, Order planted, typename A, typename B>
bool compare(const A& a, const B& b) {
  const bool result = holds<written>(a, b);
  return result != (holds<planted>(a, b) != result && is_on<N>());
}

template <int N, Order written, Order planted>
struct Compare {};
template <typename A, int N, Order written, Order planted>
struct Left {
  const A& a;
};

template <typename A, int N, Order written, Order planted>
Left<A, N, written, planted> operator<(const A& a, Compare<N, written, planted>) {
  return {a};
}
template <typename A, int N, Order written, Order planted, typename B>
bool operator>(Left<A, N, written, planted> left, const B& b) {
  return compare<N, written, planted>(left.a, b);
}
template <typename A, int N, Order written, Order planted>
Left<A, N, written, planted> operator==(const A& a, Compare<N, written, planted>) {
  return {a};
}
template <typename A, int N, Order written, Order planted, typename B>
bool operator==(Left<A, N, written, planted> left, const B& b) {
  return compare<N, written, planted>(left.a, b);
}

}  // namespace mutant
)";
}

}  // namespace lockstep
