// io/real/symbols.h: maps an address in this process to a function name.
//
// It uses the program's symbol table, and the exported symbols of shared libraries. A stripped program yields no names, but tools can
// resolve the addresses with an unstripped copy.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace io::real::inline lockstep_internal {

class Symbols {
 public:
  // Reads the program's file.
  Symbols();
  // Returns the demangled name, or an empty string if it is unknown.
  std::string name_at(std::uintptr_t address) const;

 private:
  struct Symbol {
    std::uintptr_t begin = 0;
    std::uintptr_t end = 0;
    std::size_t name_at = 0;  // in names_
  };
  std::vector<Symbol> symbols_;  // by address
  std::string names_;            // each ends with a NUL byte
};

}  // namespace io::real
