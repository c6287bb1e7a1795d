// Runs a fuzz target on files, in builds without libFuzzer: every input of the corpus stays a test with any compiler.
//
//   fuzz_replay TARGET FILE_OR_DIRECTORY...
#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "property_tests/fuzz/targets.h"

int main(int argc, char** argv) {
  namespace fs = std::filesystem;
  const fuzz::Targets targets = fuzz::targets();
  if (argc < 3 || !targets.contains(argv[1])) {
    std::fprintf(stderr, "usage: fuzz_replay TARGET FILE_OR_DIRECTORY...\nA target is named like its folder in corpus/.\n");
    return 2;
  }
  std::vector<fs::path> inputs;
  for (const char* const name : std::vector<const char*>(argv + 2, argv + argc)) {
    if (!fs::is_directory(name)) inputs.emplace_back(name);
    else std::copy(fs::directory_iterator(name), fs::directory_iterator(), std::back_inserter(inputs));
  }
  std::sort(inputs.begin(), inputs.end());
  for (const fs::path& path : inputs) {
    std::ifstream file(path, std::ios::binary);
    const std::string bytes{std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
    if (!file) {
      std::fprintf(stderr, "%s cannot be read\n", path.c_str());
      return 1;
    }
    std::printf("%s\n", path.filename().c_str());
    std::fflush(stdout);  // the last line names the input that ended the process
    targets.at(argv[1])(reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
  }
  return inputs.empty() ? 1 : 0;
}
