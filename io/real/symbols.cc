#include "io/real/symbols.h"

#include <cxxabi.h>
#include <dlfcn.h>
#include <elf.h>
#include <link.h>

#include <algorithm>
#include <bit>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <memory>
#include <string_view>

namespace io::real::inline lockstep_internal {

namespace {

// The program's load offset. The program is the first object that dl_iterate_phdr reports.
std::uintptr_t program_offset() {
  std::uintptr_t offset = 0;
  ::dl_iterate_phdr(
      [](dl_phdr_info* info, std::size_t /*size*/, void* out) {
        *static_cast<std::uintptr_t*>(out) = info->dlpi_addr;
        return 1;
      },
      &offset);
  return offset;
}

template <typename T>
std::vector<T> read_table(std::ifstream& file, std::uint64_t offset, std::uint64_t bytes) {
  constexpr std::uint64_t kBytesMax = 1U << 30U;
  std::vector<T> table(std::min(bytes, kBytesMax) / sizeof(T));
  file.seekg(static_cast<std::streamoff>(offset));
  file.read(reinterpret_cast<char*>(table.data()), static_cast<std::streamsize>(table.size() * sizeof(T)));
  if (!file) table.clear();
  return table;
}

// The name as the sources spell it, without the inline namespace.
std::string demangled(const char* name) {
  int status = 0;
  const std::unique_ptr<char, decltype(&std::free)> text(abi::__cxa_demangle(name, nullptr, nullptr, &status), std::free);
  if (status != 0) return name;
  constexpr std::string_view kInline = "lockstep_internal::";
  std::string result = text.get();
  for (std::size_t at = result.find(kInline); at != std::string::npos; at = result.find(kInline, at)) result.erase(at, kInline.size());
  return result;
}

}  // namespace

Symbols::Symbols() {
  std::ifstream file("/proc/self/exe", std::ios::binary);
  ElfW(Ehdr) header{};
  file.read(reinterpret_cast<char*>(&header), sizeof header);
  if (!file || std::memcmp(header.e_ident, ELFMAG, SELFMAG) != 0) return;
  const auto sections = read_table<ElfW(Shdr)>(file, header.e_shoff, std::uint64_t{header.e_shnum} * sizeof(ElfW(Shdr)));
  const auto table = std::find_if(sections.begin(), sections.end(), [](const ElfW(Shdr) & one) { return one.sh_type == SHT_SYMTAB; });
  if (table == sections.end() || table->sh_link >= sections.size()) return;
  const std::vector<char> names = read_table<char>(file, sections[table->sh_link].sh_offset, sections[table->sh_link].sh_size);
  names_.assign(names.begin(), names.end());
  const std::uintptr_t offset = program_offset();
  for (const ElfW(Sym) & symbol : read_table<ElfW(Sym)>(file, table->sh_offset, table->sh_size)) {
    const bool is_function = (symbol.st_info & 0xfU) == STT_FUNC && symbol.st_value != 0 && symbol.st_name < names_.size();
    if (is_function) symbols_.push_back({offset + symbol.st_value, offset + symbol.st_value + symbol.st_size, symbol.st_name});
  }
  std::sort(symbols_.begin(), symbols_.end(), [](const Symbol& left, const Symbol& right) { return left.begin < right.begin; });
}

std::string Symbols::name_at(std::uintptr_t address) const {
  const auto behind = std::upper_bound(symbols_.begin(), symbols_.end(), address,
                                       [](std::uintptr_t at, const Symbol& symbol) { return at < symbol.begin; });
  if (behind != symbols_.begin() && address < std::prev(behind)->end) return demangled(names_.c_str() + std::prev(behind)->name_at);
  Dl_info info{};
  const bool is_known = ::dladdr(std::bit_cast<void*>(address), &info) != 0 && info.dli_sname != nullptr;
  return is_known ? demangled(info.dli_sname) : std::string();
}

}  // namespace io::real
