// lockstep new: writes a project with a small service, its daemon and its simulation.
#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

#include "apps/lockstep/commands.h"
#include "apps/lockstep/new/project_name.h"
#include "apps/lockstep/new/templates.h"
#include "core/base/format.h"

namespace lockstep {

namespace {

std::string with_placeholder_filled(std::string_view text, std::string_view placeholder, std::string_view value) {
  std::string out;
  for (std::size_t at = text.find(placeholder); at != std::string_view::npos; at = text.find(placeholder)) {
    out.append(text.substr(0, at)).append(value);
    text.remove_prefix(at + placeholder.size());
  }
  return out.append(text);
}

// Returns an empty string without the flag.
base::Result<std::string> repository_url(const runs::Flags& flags) {
  if (!flags.is_given("lockstep-url")) return std::string();
  std::string url = flags.text("lockstep-url");
  if (std::none_of(url.begin(), url.end(), [](unsigned char c) { return c < ' '; })) {
    // CMake and Meson run git in another directory, so a relative path would not work.
    std::error_code error;
    if (std::filesystem::is_directory(url, error)) return "file://" + std::filesystem::canonical(url, error).string();
    if (url.find(':') != std::string::npos) return url;
  }
  return runs::usage_error("--lockstep-url takes a git URL, or the directory of a clone");
}

std::string cmake_string(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\' || c == '$') out += '\\';
    out += c;
  }
  return out + '"';
}

// Returns the lines of CMake that define Lockstep's targets.
std::string find_lockstep(const std::string& url) {
  if (url.empty()) return "find_package(Lockstep REQUIRED)";
  constexpr std::string_view kLines =
      R"(# Without the package, CMake builds Lockstep from source. Replace `main` with a release's tag to keep the version.
find_package(Lockstep QUIET)
if(NOT Lockstep_FOUND)
  include(FetchContent)
  FetchContent_Declare(lockstep GIT_REPOSITORY @url@ GIT_TAG main GIT_SHALLOW TRUE)
  FetchContent_MakeAvailable(lockstep)
endif())";
  return with_placeholder_filled(kLines, "@url@", cmake_string(url));
}

base::Status create_project_directory(const std::filesystem::path& path) {
  std::error_code error;
  std::filesystem::create_directory(path, error);
  const bool is_empty = !error && std::filesystem::is_empty(path, error);
  if (error) return base::fail(base::Code::io, "cannot create the directory " + path.string() + ": " + error.message());
  if (!is_empty) return base::fail(base::Code::io, "the directory " + path.string() + " is not empty; choose another name");
  return {};
}

// Fails if the file exists.
base::Status create_project_file(const std::filesystem::path& path, std::string_view text) {
  std::error_code ignored;  // fopen() reports a missing directory
  std::filesystem::create_directories(path.parent_path(), ignored);
  if (std::FILE* const file = std::fopen(path.c_str(), "wx")) {
    const bool is_written = std::fwrite(text.data(), 1, text.size(), file) == text.size();
    if (std::fclose(file) == 0 && is_written) return {};
  }
  const std::string reason = std::strerror(errno);
  return base::fail(base::Code::io, "cannot write " + path.string() + ": " + reason + "; the project is incomplete");
}

base::Result<int> run_new(const runs::Flags& flags) {
  if (flags.words().size() != 1) return runs::usage_error("expected one NAME");
  const std::filesystem::path directory = flags.words().front();
  const base::Result<std::string> name = project_identifier(directory.native());
  if (!name) return base::fail(name.error());
  const base::Result<std::string> url = repository_url(flags);
  if (!url) return base::fail(url.error());

  if (const base::Status created = create_project_directory(directory); !created) return base::fail(created.error());
  for (const ProjectTemplate& file : project_templates()) {
    if (url->empty() && file.path.ends_with(".wrap")) continue;
    std::string text = with_placeholder_filled(file.text, "@name@", *name);
    text = with_placeholder_filled(text, "@label@", kubernetes_name(*name));
    text = with_placeholder_filled(text, "@url@", *url);
    text = with_placeholder_filled(text, "@find_lockstep@", find_lockstep(*url));
    const base::Status created = create_project_file(directory / with_placeholder_filled(file.path, "@name@", *name), text);
    if (!created) return base::fail(created.error());
  }
  base::println("Created {}. To build and simulate it:\n", directory.native());
  base::println("  cd {}", directory.native());
  base::println("  cmake -B build && cmake --build build -j2");
  base::println("  build/{}_sim sim --seeds 1..20\n", *name);
  base::println("README.md there shows how to get GCC 16 and CMake 4.4, how to run three members, and how to deploy them.");
  return 0;
}

}  // namespace

runs::Command new_command() {
  return {
      .name = "new",
      .arguments = "NAME",
      .summary = "create a project for your own replicated service",
      .description =
          "Creates the directory NAME with a small working service: its .proto file, its class, a daemon, a simulator, a unit test, a property "
          "test, build files for CMake and Meson, a Containerfile, Kubernetes manifests, and a GitHub Actions workflow for a nightly "
          "campaign. The directory must be missing or empty.\n"
          "NAME consists of lower-case letters, digits, `-` and `_`. With `_` for `-`, it also names the C++ namespace, the protobuf "
          "package and the programs.",
      .flags = {{"lockstep-url", "URL", "Lockstep's git repository, which CMake or Meson builds if liblockstep-dev is not installed"}},
      .example = "new tally",
      .exit_codes = "0 the project was created; 2 invalid command line, or the project could not be written.",
      .run = run_new};
}

}  // namespace lockstep
