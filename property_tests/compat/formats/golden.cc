#include "property_tests/compat/formats/golden.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <fstream>
#include <iterator>

#include "core/base/text.h"

namespace formats {

namespace {

std::string path_of(const std::string& name) { return settings().directory + "/" + name; }

std::optional<std::string> read_whole(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  if (!file) return std::nullopt;
  return std::string(std::istreambuf_iterator<char>(file), {});
}

}  // namespace

Settings& settings() {
  static Settings all;
  return all;
}

std::string read_golden(const std::string& name) {
  const std::optional<std::string> bytes = read_whole(path_of(name));
  CHECK_MESSAGE(bytes.has_value(), path_of(name), " is not there");
  return bytes.value_or(std::string());
}

void check_golden(const std::string& name, std::string_view bytes) {
  std::optional<std::string> golden = read_whole(path_of(name));
  if (!golden && settings().records) {
    std::ofstream(path_of(name), std::ios::binary) << bytes;
    golden = bytes;
  }
  REQUIRE_MESSAGE(golden.has_value(), path_of(name), " is not there; `formats_test DIRECTORY --record` writes it");
  const auto differing = std::mismatch(bytes.begin(), bytes.end(), golden->begin(), golden->end());
  const bool is_same = differing.first == bytes.end() && differing.second == golden->end();
  const auto offset = differing.first - bytes.begin();
  CHECK_MESSAGE(is_same, "what is written today differs from ", name, " at byte ", offset,
                ". Members and disks out there have the old form: give the new one another version, and a golden file beside the old one "
                "(traces/formats/README.md)");
}

void Pieces::add(const std::string& name, std::string_view bytes) {
  text_ += name + ":" + (bytes.empty() ? "" : " ") + base::to_hex(bytes) + "\n";
}

std::map<std::string, std::string> Pieces::read(std::string_view text) {
  std::map<std::string, std::string> out;
  for (const std::string_view line : base::split(text, '\n')) {
    const std::size_t colon = line.find(':');
    if (line.starts_with('#') || colon == std::string_view::npos) continue;
    const std::optional<std::string> bytes = base::from_hex(base::trimmed(line.substr(colon + 1)));
    REQUIRE_MESSAGE(bytes.has_value(), "not hexadecimal: ", std::string(line));
    out[std::string(line.substr(0, colon))] += *bytes;
  }
  return out;
}

}  // namespace formats
