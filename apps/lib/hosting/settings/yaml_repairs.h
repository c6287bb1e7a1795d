// apps/lib/hosting/settings/yaml_repairs.h: rewrites text that is almost YAML. Each repair keeps the line numbers.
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

}  // namespace hosting
