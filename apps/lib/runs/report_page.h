// apps/lib/runs/report_page.h: one HTML page that needs nothing but itself.
#pragma once

#include <string>
#include <string_view>

namespace runs::inline lockstep_internal {

// What stands in the page besides the data; files of apps/lib/runs/page, put into the program when it is built (page/embed.py).
namespace page_assets {
extern const std::string_view kHtml;
extern const std::string_view kStyle;
extern const std::string_view kScript;
extern const std::string_view kCampaignStyle;  // campaign/page.css
extern const std::string_view kGlossary;
extern const std::string_view kMarks;  // core/base/mark.h, which says of each rare branch when it is taken
}  // namespace page_assets

// Plain text as the content of an element or of an attribute, in HTML or XML.
std::string as_html(std::string_view text);

// `json` as report_json() makes it. `title` is plain text.
std::string report_page(std::string_view title, std::string_view json);

}  // namespace runs
