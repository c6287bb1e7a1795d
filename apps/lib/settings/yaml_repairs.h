// apps/lib/settings/yaml_repairs.h: rewrites text that is almost YAML. Each repair keeps the line numbers.
//
// A repair does not know where values begin and end, so it is only for text that cannot be used as it is.
#pragma once

#include <string>
#include <string_view>

namespace hosting::inline lockstep_internal {

// A tab in the indentation becomes eight spaces.
std::string with_spaces_for_tabs(std::string_view text);

// Rewrites the escapes that libyaml lacks: JSON's surrogate pairs (\ud83d\ude00), and \'.
std::string with_yaml_escapes(std::string_view text);

// libyaml, unlike etcd, refuses {key:, other:}.
std::string with_spaces_after_colons(std::string_view text);

// Typographic quotes and no-break spaces, which come with text copied from a web page, become ASCII. Zero-width characters are removed.
std::string with_ascii_punctuation(std::string_view text);
// Whether such a character in an unquoted value was meant as syntax: as an opening quote, or as white space around the value.
bool has_typographic_syntax(std::string_view value);

}  // namespace hosting
