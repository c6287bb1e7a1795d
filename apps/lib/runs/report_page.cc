#include "apps/lib/runs/report_page.h"

#include <utility>

#include "core/base/assert.h"
#include "core/base/utf8.h"

namespace runs::inline lockstep_internal {

std::string as_html(std::string_view text) {
  std::string out;
  for (const char c : base::to_valid_utf8(text)) {
    if (c == '<') out += "&lt;";
    else if (c == '&') out += "&amp;";
    else if (c == '>' && out.ends_with("]]")) out += "&gt;";  // XML forbids `]]>`
    else if ((c == '\xbe' || c == '\xbf') && out.ends_with("\xef\xbf")) out += '\xbd';  // and U+FFFE and U+FFFF
    else if (c == '"') out += "&quot;";
    else if (static_cast<unsigned char>(c) < ' ' && c != '\n' && c != '\t') out += ' ';  // XML has no control characters
    else out += c;
  }
  return out;
}

std::string report_page(std::string_view title, std::string_view json) {
  const std::string safe_title = as_html(title);
  const std::pair<std::string_view, std::string_view> parts[] = {
      {"{{title}}", safe_title}, {"{{style}}", page_assets::kStyle}, {"{{data}}", json}, {"{{script}}", page_assets::kScript}};
  std::string out;
  std::string_view left = page_assets::kHtml;
  for (const auto& [mark, value] : parts) {  // in this order
    const std::size_t at = left.find(mark);
    ASSERT(at != std::string_view::npos);
    out.append(left.substr(0, at)).append(value);
    left.remove_prefix(at + mark.size());
  }
  return out.append(left);
}

}  // namespace runs
