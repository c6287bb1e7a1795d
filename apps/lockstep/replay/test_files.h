// apps/lockstep/replay/test_files.h: reads the files that a simulated member left on its disk, as input for a replay.
#pragma once

#include <doctest/doctest.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "io/sim/node.h"

namespace lockstep {

inline void add_files(io::Disk& disk, const std::string& directory, std::vector<io::sim::StoredFile>& out) {
  const auto names = disk.list(directory);
  REQUIRE(names);
  for (const std::string& name : *names) {
    std::string path = directory;
    if (!path.empty()) path += '/';
    path += name;
    const auto file = disk.open_page_file(path, io::Open::existing);
    if (!file) {
      out.push_back({path, std::nullopt});
      add_files(disk, path, out);
      continue;
    }
    std::string bytes((*file)->size().value(), '\0');
    REQUIRE((*file)->read(0, base::as_writable_bytes(bytes)));
    io::sim::FileImage image;
    image.write(0, base::as_bytes(bytes));
    image.resize(bytes.size());
    out.push_back({path, std::move(image)});
  }
}

// Requires: the member's process was killed and has released everything.
inline std::vector<io::sim::StoredFile> files_left_on(io::sim::Node& node) {
  node.restart();
  std::vector<io::sim::StoredFile> files;
  add_files(node.world().disk, "", files);
  return files;
}

}  // namespace lockstep
