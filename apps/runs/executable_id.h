// apps/runs/executable_id.h: identifies the running executable. Lockstep's commit does not cover a service's own code.
#pragma once

#include <link.h>

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "core/base/hash.h"

namespace runs::inline lockstep_internal {

// A hash of the executable's ELF notes, which include the linker's build ID. Without that, also of its code and constants.
inline std::string executable_id() {
  const auto read_segments = [](dl_phdr_info* object, std::size_t /*size*/, void* out) {
    const auto bytes_of = [object](const auto& segment) {
      // NOLINTNEXTLINE(performance-no-int-to-ptr)
      return std::string_view(reinterpret_cast<const char*>(object->dlpi_addr + segment.p_vaddr), segment.p_memsz);
    };
    std::string& facts = *static_cast<std::string*>(out);
    const std::span segments(object->dlpi_phdr, object->dlpi_phnum);
    for (const auto& segment : segments) {
      if (segment.p_type == PT_NOTE) facts += bytes_of(segment);
    }
    constexpr std::string_view kBuildIdNote("\3\0\0\0GNU\0", 8);  // its type and owner
    const bool has_build_id = facts.find(kBuildIdNote) != std::string::npos;
    for (const auto& segment : segments) {
      if (!has_build_id && segment.p_type == PT_LOAD && (segment.p_flags & PF_W) == 0)
        facts += base::to_text(base::hash128(bytes_of(segment)));
    }
    return 1;  // the executable comes first
  };
  std::string facts;
  dl_iterate_phdr(read_segments, &facts);
  return base::to_text(base::hash128(facts));
}

}  // namespace runs
