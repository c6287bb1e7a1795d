// core/base/format.h: std::format and std::print, compiled once.
//
// A unit that calls the standard functions directly compiles all formatters of the built-in types again, which takes seconds. These have
// the same patterns, and the same checks at compile time. Concatenation is faster, so the request path does not format.
#pragma once

#include <cstdio>
#include <format>
#include <string>
#include <string_view>

namespace base::inline lockstep_internal {

std::string format_arguments(std::string_view pattern, std::format_args arguments);
void print_arguments(std::FILE* stream, std::string_view pattern, std::format_args arguments, std::string_view end);

template <typename... Values>
std::string format(std::format_string<const Values&...> pattern, const Values&... values) {
  return format_arguments(pattern.get(), std::make_format_args(values...));
}

// For programs; a member logs instead. Unlike std::print, these do not throw if the write fails. The stream remembers that, so a program
// checks its output once, before it exits. They allocate, so a signal handler must not call them.
template <typename... Values>
void print(std::FILE* stream, std::format_string<const Values&...> pattern, const Values&... values) {
  print_arguments(stream, pattern.get(), std::make_format_args(values...), "");
}
template <typename... Values>
void println(std::FILE* stream, std::format_string<const Values&...> pattern, const Values&... values) {
  print_arguments(stream, pattern.get(), std::make_format_args(values...), "\n");
}
template <typename... Values>
void print(std::format_string<const Values&...> pattern, const Values&... values) {
  print_arguments(stdout, pattern.get(), std::make_format_args(values...), "");
}
template <typename... Values>
void println(std::format_string<const Values&...> pattern, const Values&... values) {
  print_arguments(stdout, pattern.get(), std::make_format_args(values...), "\n");
}

}  // namespace base
