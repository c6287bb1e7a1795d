// Defines schema_command() (commands.h).
#include <cstdio>
#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

#include "apps/lib/client/part_file.h"
#include "apps/lib/hosting/evolution/commands.h"
#include "apps/lib/hosting/evolution/text_file.h"
#include "core/base/format.h"
#include "core/service/evolution/comparison.h"

namespace hosting::evolution::inline lockstep_internal {

namespace {

// The file belongs to a repository, so it keeps its permissions, and a link to it stays a link.
base::Status replace_schema_file(const std::string& given, const std::string& text) {
  std::error_code error;
  const std::filesystem::path path = std::filesystem::canonical(given, error);
  if (error) return base::fail(base::Code::io, given + ": " + error.message());
  base::Result<lockstep::PartFile> file = lockstep::PartFile::create(path);
  if (!file) return base::fail(file.error());
  std::filesystem::permissions(file->part_path(), std::filesystem::status(path, error).permissions(), error);
  const base::Status written = file->write(text);
  return written ? file->finish() : written;
}

base::Result<int> run_schema(const std::string& program, const service::Schema& schema, const runs::Flags& flags) {
  const service::StoredSchema build = service::declared_schema(schema);
  const bool updates = flags.is_given("update");
  if (!flags.words().empty() || (updates && flags.is_given("check")))
    return runs::usage_error("name a file with either --check or --update");
  if (!updates && !flags.is_given("check")) {
    base::print("{}", to_text(build));
    return 0;
  }

  const std::string path = flags.text(updates ? "update" : "check");
  const base::Result<std::string> text = read_text_file(path);
  const base::Result<service::StoredSchema> released = text ? service::parse_schema(*text) : base::fail(text.error());
  if (!released) {
    return base::fail(base::Code::io,
                      path + ": " + released.error().detail + "; `" + program + " schema` of the last release prints such a file");
  }
  const std::vector<service::BreakingChange> changes = breaking_changes(*released, build);
  for (const service::BreakingChange& one : changes) base::println("{}\n  remedy: {}", one.change, one.remedy);
  if (!changes.empty()) {
    return report_error(program, "this build does not fit " + path + "; if no data with that schema must be kept, replace the file with " +
                                     "the output of `" + program +
                                     " schema`. If no cluster has reached the file's version, take a member's file crashes/schema-1");
  }

  const std::vector<service::BreakingChange> doubts = doubtful_changes(*released, build);
  for (const service::BreakingChange& one : doubts) base::println("{}\n  remedy: {}", one.change, one.remedy);
  if (!doubts.empty() && !updates) return report_error(program, "members would accept these changes; if you mean them, run --update");

  service::StoredSchema merged = merge_schemas(*released, build, build.version);
  merged.generation = 0;
  merged.builds.clear();
  const bool is_current = merged.hash() == released->hash();
  const base::Status written = updates && !is_current ? replace_schema_file(path, to_text(merged)) : base::Status();
  if (!written) return base::fail(base::Code::io, written.error().detail);
  const char* const changed = updates ? ", which now has its changes" : "; when you release it, add its changes with --update";
  base::println("this build fits {}{}", path, is_current ? "" : changed);
  return 0;
}

}  // namespace

runs::Command schema_command(const std::string& program, const service::Schema& schema) {
  return {.name = "schema",
          .arguments = "",
          .summary = "print the service's schema, or compare this build with that of the last release",
          .description =
              "Prints the tables, the write methods and their messages as text. Keep that in your repository, and let a test run --check. "
              "It finds the changes for which a member would refuse this build, except those inside functions.",
          .flags = {{"check", "FILE", "list the changes with which this build breaks the schema in the file"},
                    {"update", "FILE", "if there are none, add this build to the file, which keeps retired names and field numbers"}},
          .example = "schema --check schema.txt",
          .exit_codes = "0 the build fits; 1 it does not; 2 invalid command line or file.",
          .run = [program, &schema](const runs::Flags& flags) { return run_schema(program, schema, flags); }};
}

}  // namespace hosting::evolution
