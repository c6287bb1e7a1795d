// plant: joins source files into one that has planted bugs, each behind a switch. The build runs it for programs whose tests need a bug.
//
// usage: plant ROOT OUTPUT DEPFILE PATH...
//
// Each PATH begins at ROOT. It is a patch of sim/bugs, a source file, or a folder, which stands for all its .cc files except tests. With one
// patch, the program always has that bug. With several, the variable LOCKSTEP_BUG names the one that it has.
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "apps/lockstep/mutation/mutations.h"
#include "apps/lockstep/mutation/patch_switches.h"
#include "core/base/format.h"
#include "io/real/whole_file.h"

namespace lockstep {
namespace {

namespace fs = std::filesystem;

struct Inputs {
  std::vector<std::string> patches;
  std::vector<std::string> sources;  // in the order in which they are joined
};

Inputs inputs_of(const fs::path& root, const std::vector<std::string>& paths) {
  Inputs inputs;
  for (const std::string& path : paths) {
    if (!fs::is_directory(root / path)) {
      (path.ends_with(".patch") ? inputs.patches : inputs.sources).push_back(path);
      continue;
    }
    std::vector<std::string> found;
    for (const fs::directory_entry& entry : fs::recursive_directory_iterator(root / path)) {
      const std::string name = entry.path().lexically_relative(root).string();
      if (name.ends_with(".cc") && !name.ends_with("_test.cc")) found.push_back(name);
    }
    std::sort(found.begin(), found.end());
    inputs.sources.insert(inputs.sources.end(), found.begin(), found.end());
  }
  return inputs;
}

// Defines what SwitchedFile calls. The switch of each patch is its position.
std::string switches_of(const std::vector<std::string>& patches) {
  std::string names;
  for (const std::string& patch : patches) names += "\"" + fs::path(patch).stem().string() + "\", ";
  const std::string chosen = patches.size() == 1 ? "kNames[0]" : R"(std::getenv("LOCKSTEP_BUG"))";
  return R"(#include <cstdlib>
#include <ctime>
#include <string_view>
namespace mutant {
static const char* const kNames[] = {)" +
         names + R"(};
static const char* const kChosen = )" +
         chosen + R"(;
template <int N> static bool is_chosen() { return kChosen != nullptr && std::string_view(kChosen) == kNames[N]; }
template <int N> static void differs() {}
}
)";
}

// Empties the lines that would include the original of a joined file.
std::string joinable(const std::string& text, const std::vector<std::string>& sources) {
  const std::string include = "#include \"";
  std::istringstream lines(text);
  std::string out;
  for (std::string line; std::getline(lines, line); out += '\n') {
    const auto is_included = [&](const std::string& source) { return ('/' + source + '"').ends_with('/' + line.substr(include.size())); };
    const bool is_joined = line.starts_with(include) && std::ranges::any_of(sources, is_included);
    if (!is_joined && line != "#pragma once") out += line;
  }
  return out;
}

base::Result<std::string> planted_source(const fs::path& root, const Inputs& inputs) {
  std::map<std::string, SwitchedFile> patched;
  for (std::size_t number = 0; number < inputs.patches.size(); ++number) {
    const std::string& patch = inputs.patches[number];
    const base::Result<std::string> diff = io::real::read_file(root / patch);
    if (!diff) return base::fail(diff.error());
    const std::map<std::string, std::vector<Hunk>> files = hunks_of(*diff);
    if (files.empty()) return base::fail(base::Code::invalid, patch + " has no diff");
    for (const auto& [path, hunks] : files) {
      const std::string place = std::string(patch).append(", ").append(path);
      if (std::count(inputs.sources.begin(), inputs.sources.end(), path) == 0) {
        return base::fail(base::Code::invalid, place + ": this program does not compile that file; add it in meson.build");
      }
      const base::Result<std::string> original = io::real::read_file(root / path);
      if (!original) return base::fail(original.error());
      const base::Status added = patched.try_emplace(path, *original).first->second.add(static_cast<unsigned>(number), hunks);
      if (!added) return base::fail(base::Code::invalid, place + ": " + added.error().detail + "; adapt the patch");
    }
  }

  std::string joined = switches_of(inputs.patches);
  for (const std::string& path : inputs.sources) {
    const auto file = patched.find(path);
    const base::Result<std::string> text =
        file != patched.end() ? file->second.text().substr(kMutantInclude.size()) : io::real::read_file(root / path);
    if (!text) return base::fail(text.error());
    joined.append("#line 1 \"").append(path).append("\"\n").append(joinable(*text, inputs.sources));
  }
  return joined;
}

// A folder is an input too, because its time changes when it gets another file.
std::string dependency_rule(const fs::path& root, const std::string& output, const Inputs& inputs) {
  std::vector<fs::path> paths(inputs.patches.begin(), inputs.patches.end());
  for (const fs::path source : inputs.sources) paths.insert(paths.end(), {source, source.parent_path()});
  std::string rule = output + ":";
  for (const fs::path& path : paths) {
    rule += ' ';
    for (const char c : (root / path).string()) rule += c == ' ' ? std::string("\\ ") : std::string(1, c);
  }
  return rule + "\n";
}

}  // namespace
}  // namespace lockstep

int main(int argc, char** argv) {
  if (argc < 5) {
    base::println(stderr, "usage: plant ROOT OUTPUT DEPFILE PATH...");
    return 2;
  }
  const lockstep::Inputs inputs = lockstep::inputs_of(argv[1], {argv + 4, argv + argc});
  const base::Result<std::string> source = lockstep::planted_source(argv[1], inputs);
  if (!source) {
    base::println(stderr, "plant: {}", source.error().detail);
    return 1;
  }
  // An unchanged file keeps its time, so it is not compiled again.
  base::Status written = io::real::read_file(argv[2]) == *source ? base::Status() : io::real::write_file(argv[2], *source);
  if (written) written = io::real::write_file(argv[3], lockstep::dependency_rule(argv[1], argv[2], inputs));
  if (written) return 0;
  base::println(stderr, "plant: {}", written.error().detail);
  return 1;
}
