#include "apps/lockstep/new/project_name.h"

#include <algorithm>
#include <cstddef>

#include "apps/lockstep/new/templates.h"

namespace lockstep {

namespace {

constexpr std::size_t kProjectNameSizeMax = 64;
// A label has 63 characters, and Kubernetes labels each pod with its StatefulSet's name and a suffix of 11.
constexpr std::size_t kStatefulSetNameSizeMax = 52;

// In these lists a space precedes and follows each word.
constexpr std::string_view kCppKeywords =
    " alignas alignof and and_eq asm auto bitand bitor bool break case catch char class co_await co_return co_yield compl concept const"
    " const_cast consteval constexpr constinit continue decltype default delete do double dynamic_cast else enum explicit export extern"
    " false float for friend goto if inline int long mutable namespace new noexcept not not_eq nullptr operator or or_eq private protected"
    " public register reinterpret_cast requires return short signed sizeof static static_assert static_cast struct switch template this"
    " thread_local throw true try typedef typeid typename typeof union unsigned using virtual void volatile while xor xor_eq ";

// The top-level namespaces of liblockstep.a. apps/packages/symbols_test.py compares the two.
constexpr std::string_view kLibraryNamespaces =
    " authpb etcdserverpb leasepb lockstep lockstep_internal membershippb mvccpb v3electionpb v3lockpb ";

constexpr std::string_view kDependencyNamespaces = " absl cxxopts doctest google nlohmann posix rc std tl ";

// Likely names that are no symbols of the C library, mostly macros and types.
constexpr std::string_view kOtherGlobalNames =
    " alloca atexit crypt errno fd_set linux main obstack timespec timeval timex tm uint ulong unix ushort va_list ";

bool has_word(std::string_view list, const std::string& word) { return list.find(" " + word + " ") != std::string_view::npos; }

// Returns an empty text if nothing is wrong.
std::string_view problem_of_identifier(const std::string& identifier) {
  if (identifier.find('/') != std::string::npos) return "it is a path; run the command in the parent directory";
  if (identifier.empty() || identifier.front() < 'a' || identifier.front() > 'z') return "it must begin with a lower-case letter";
  if (identifier.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") != std::string::npos) {
    return "it may contain only lower-case letters, digits, `-` and `_`";
  }
  if (identifier.size() > kProjectNameSizeMax) return "it is longer than 64 characters";
  if (identifier.find("__") != std::string::npos) return "C++ reserves names with two `_` in a row, and `-` becomes `_`";
  if (has_word(kCppKeywords, identifier)) return "it is a C++ keyword";
  if (has_word(kLibraryNamespaces, identifier)) return "Lockstep has a namespace of that name";
  if (has_word(kDependencyNamespaces, identifier)) return "a library that Lockstep uses has a namespace of that name";
  if (has_word(kOtherGlobalNames, identifier) || identifier.ends_with("_t") || has_word(system_library_names(), identifier)) {
    return "the compiler or a system library uses that name, so it cannot be a namespace";
  }
  return {};
}

}  // namespace

base::Result<std::string> project_identifier(std::string_view name) {
  std::string identifier(name);
  std::replace(identifier.begin(), identifier.end(), '-', '_');
  const std::string_view problem = problem_of_identifier(identifier);
  if (problem.empty()) return identifier;
  return base::fail(base::Code::invalid, "a project cannot be named `" + std::string(name) + "`: " + std::string(problem));
}

std::string kubernetes_name(std::string_view identifier) {
  std::string name(identifier.substr(0, kStatefulSetNameSizeMax));
  std::replace(name.begin(), name.end(), '_', '-');
  if (name.ends_with('-')) name.pop_back();  // An identifier never has two in a row.
  return name;
}

}  // namespace lockstep
