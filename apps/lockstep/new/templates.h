// apps/lockstep/new/templates.h: the files of a new project. meson.build embeds them from template/.
#pragma once

#include <span>
#include <string_view>

namespace lockstep {

// `@name@`, `@label@` (the name in Kubernetes), `@url@` and `@find_lockstep@` (lines of CMake) are placeholders.
struct ProjectTemplate {
  std::string_view path;  // relative to the project's directory
  std::string_view text;
};

std::span<const ProjectTemplate> project_templates();

// The names that the C library defines, from system_names.py. A space precedes and follows each.
std::string_view system_library_names();

}  // namespace lockstep
