// property_tests/fuzz/targets.h: the fuzz targets by name, for builds without libFuzzer. meson.build writes the table.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>

namespace fuzz {

using Targets = std::map<std::string_view, int (*)(const std::uint8_t* data, std::size_t size)>;
Targets targets();

}  // namespace fuzz
