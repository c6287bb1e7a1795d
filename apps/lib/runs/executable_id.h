// apps/lib/runs/executable_id.h: identifies the running executable. Lockstep's commit does not cover a service's own code.
#pragma once

#include <link.h>

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "core/base/hash.h"

namespace runs::inline lockstep_internal {

// A file's ELF notes, which include the linker's build ID. Without that, also hashes of its code and constants.
inline std::string build_facts(const dl_phdr_info& object) {
  const auto bytes_of = [&object](const auto& segment) {
    // NOLINTNEXTLINE(performance-no-int-to-ptr)
    return std::string_view(reinterpret_cast<const char*>(object.dlpi_addr + segment.p_vaddr), segment.p_memsz);
  };
  std::string facts;
  const std::span segments(object.dlpi_phdr, object.dlpi_phnum);
  for (const auto& segment : segments) {
    if (segment.p_type == PT_NOTE) facts += bytes_of(segment);
  }
  constexpr std::string_view kBuildIdNote("\3\0\0\0GNU\0", 8);  // its type and owner
  if (facts.find(kBuildIdNote) != std::string::npos) return facts;
  for (const auto& segment : segments) {
    if (segment.p_type == PT_LOAD && (segment.p_flags & (PF_R | PF_W)) == PF_R) facts += base::to_text(base::hash128(bytes_of(segment)));
  }
  return facts;
}

inline std::string executable_id() {
  const auto read_first = [](dl_phdr_info* object, std::size_t /*size*/, void* facts) {
    *static_cast<std::string*>(facts) = build_facts(*object);
    return 1;  // the executable comes first
  };
  std::string facts;
  dl_iterate_phdr(read_first, &facts);
  return base::to_text(base::hash128(facts));
}

// Returns an ID of the shared libraries that are currently loaded.
inline std::string libraries_id() {
  const auto read_library = [](dl_phdr_info* object, std::size_t /*size*/, void* facts) {
    // The executable and the vDSO have no path.
    if (std::string_view(object->dlpi_name).find('/') != std::string_view::npos) *static_cast<std::string*>(facts) += build_facts(*object);
    return 0;
  };
  std::string facts;
  dl_iterate_phdr(read_library, &facts);
  return base::to_text(base::hash128(facts));
}

}  // namespace runs
