#include "apps/lockstep/mutation/source_copy.h"

#include <cstdlib>
#include <utility>

#include "apps/lib/runs/shell_word.h"
#include "io/real/whole_file.h"

namespace lockstep {

bool shell(const std::string& command, const std::filesystem::path& log) {
  return std::system(("{ " + command + "; } >>" + runs::shell_word(log.string()) + " 2>&1").c_str()) == 0;
}

SourceCopy::SourceCopy(const std::filesystem::path& source, const std::filesystem::path& work, std::string options)
    : options_(std::move(options)),
      source_(std::filesystem::absolute(source)),
      tree_(std::filesystem::absolute(work) / "source"),
      build_(tree_ / "build"),
      log_(std::filesystem::absolute(work) / "log") {
  std::filesystem::create_directories(tree_);
}

// Copies only the files that differ, and gives them the current time. With its original time, a file that an earlier run had patched
// would look older than its object file, and the patch would stay in the build.
bool SourceCopy::refresh() const {
  const std::string copy = "for f; do cmp -s \"$f\" \"$0/$f\" || cp --parents \"$f\" \"$0\" || exit 1; done";
  if (!shell("cd " + runs::shell_word(source_.string()) + " && git ls-files -z | xargs -0 sh -c " + runs::shell_word(copy) + " " +
                 runs::shell_word(tree_.string()),
             log_))
    return false;
  if (std::filesystem::exists(build_ / "build.ninja")) return true;
  std::filesystem::remove_all(build_);  // an interrupted setup would pass for a finished one
  return shell("CXX=${CXX:-\"$(command -v ccache) g++\"} meson setup " + options_ + " " + runs::shell_word(build_.string()) + " " +
                   runs::shell_word(tree_.string()),
               log_);
}

base::Status SourceCopy::write(const std::string& path, std::string_view text) const {
  if (io::real::read_file(tree_ / path) == text) return {};
  return io::real::write_file(tree_ / path, text);
}

// With these variables and the compiler of ./test, ccache finds the unchanged files that another checkout has compiled.
bool SourceCopy::compile(const std::set<std::string>& targets, const std::filesystem::path& output) const {
  std::string command =
      "CCACHE_NOHASHDIR=1 CCACHE_BASEDIR=" + runs::shell_word(tree_.string()) + " ninja -k 0 -C " + runs::shell_word(build_.string());
  for (const std::string& target : targets) command += " " + target;
  std::filesystem::remove(output);
  return shell(command, output);
}

}  // namespace lockstep
