#include "core/etcd/redaction/json.h"

#include <cctype>
#include <optional>
#include <string_view>
#include <utility>

#include "core/base/number.h"

namespace etcd::redaction::inline lockstep_internal {

namespace {

constexpr std::size_t kJsonNameMax = 32;

bool has_letter(std::string_view letters, char letter) { return letters.find(letter) != std::string_view::npos; }

// `\u0065` at the end of a name becomes `e`. The member decodes it too, and a placeholder for a key would change the replay.
void resolve_last_escape(std::string& name) {
  constexpr std::size_t kEscapeBytes = 6;
  if (name.size() < kEscapeBytes) return;
  const std::size_t at = name.size() - kEscapeBytes;
  if (name.compare(at, 4, "\\u00") != 0) return;
  if (const std::optional<unsigned char> code = base::parse_number<unsigned char>(std::string_view(name).substr(at + 4), 16))
    name.replace(at, kEscapeBytes, 1, static_cast<char>(std::tolower(*code)));
}

}  // namespace

void JsonRedactor::feed(std::span<char> bytes) {
  for (char& letter : bytes) {
    if (is_lost_) placeholder_.fill(Fill::plain, letter);
    else if (is_in_string_) in_string(letter);
    else between_strings(letter);
  }
}

JsonRedactor::Holds JsonRedactor::behind_name() const {
  if (name_.starts_with("hashed")) return Holds::hash;
  if (name_ == "no_password" || name_ == "nopassword") return Holds::nothing;
  // With an escape that is left in it a name could be any.
  if (name_.find("pass") != std::string::npos || has_letter(name_, '\\')) return Holds::password;
  return name_ == "value" && placeholder_.redacts_values() ? Holds::value : Holds::nothing;
}

void JsonRedactor::between_strings(char& letter) {
  if (has_letter(" \t\r\n", letter)) return;
  if (letter == '"') {
    if (!name_.empty()) holds_ = behind_name();  // the colon is missing
    is_in_string_ = true;
    name_.clear();
  } else if (letter == ':') {
    holds_ = behind_name();
    name_.clear();
  } else if (has_letter(holds_ == Holds::nothing ? "{}[]," : "},", letter)) {
    holds_ = Holds::nothing;
    name_.clear();
  } else if (holds_ == Holds::nothing) {
    is_lost_ = !has_letter("0123456789+-.Etruefalsn", letter);
  } else if (!has_letter("nul", letter)) {
    // A secret without its quotes. A number stays one, so that the member refuses it in the same words.
    is_lost_ = letter < '0' || letter > '9';
    placeholder_.fill(Fill::plain, letter);
    if (!is_lost_) letter = '1';
  }
}

void JsonRedactor::in_string(char& letter) {
  const bool is_escaped = std::exchange(is_behind_backslash_, false);
  if (letter == '"' && !is_escaped) {
    is_in_string_ = false;
    return;
  }
  const bool is_of_escape = is_escaped || letter == '\\' || digits_left_ > 0;
  is_behind_backslash_ = letter == '\\' && !is_escaped;
  if (is_escaped && letter == 'u') digits_left_ = 4;
  else if (digits_left_ > 0) --digits_left_;
  const auto code = static_cast<unsigned char>(letter);
  if (holds_ == Holds::nothing) {
    if (name_.size() < kJsonNameMax) name_.push_back(static_cast<char>(std::tolower(code)));
    if (is_of_escape && !is_behind_backslash_ && digits_left_ == 0) resolve_last_escape(name_);
  } else if (holds_ == Holds::password) {
    placeholder_.fill(Fill::plain, letter);
  } else if (!is_of_escape && letter != '=') {
    // Base64 keeps its length, and what is no base64 stays none.
    const bool is_base64 = std::isalnum(code) != 0 || has_letter("+/-_", letter);
    placeholder_.fill(holds_ == Holds::hash ? Fill::unique : Fill::plain, letter);
    if (!is_base64) letter = '?';
  }
}

}  // namespace etcd::redaction
