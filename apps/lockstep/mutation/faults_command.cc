// lockstep faults: the table of the fault catalogue in docs/internals/data/faults.md, written from summaries of batches, or looked at.
#include <cstdio>
#include <filesystem>
#include <vector>

#include "apps/lockstep/commands.h"
#include "apps/lockstep/mutation/fault_table.h"
#include "io/real/whole_file.h"

namespace lockstep {

int run_faults(const Arguments& arguments) {
  const std::filesystem::path path = std::filesystem::path(arguments.source) / "docs/internals/data/faults.md";
  const std::vector<Bug> bugs = find_bugs(arguments.source, {});
  const auto refuse = [](const base::Error& error) {
    std::fprintf(stderr, "lockstep: %s\n", error.detail.c_str());
    return 2;
  };
  base::Result<std::string> document = io::real::read_file(path);
  if (!document) return refuse(document.error());
  if (!arguments.files.empty()) {
    std::vector<Batch> batches;
    for (const std::string& file : arguments.files) {
      const base::Result<std::string> summary = io::real::read_file(file);
      if (!summary) return refuse(summary.error());
      const std::optional<Batch> batch = batch_of(*summary);
      if (!batch) {
        std::fprintf(stderr, "lockstep: %s is not the output of `lockstep sim --json`, or that run used --without\n", file.c_str());
        return 2;
      }
      batches.push_back(*batch);
    }
    const std::optional<std::string> written = with_table(*document, fault_table(joined(batches), bugs));
    if (!written) {
      std::fprintf(stderr, "lockstep: cannot update %s: it lacks the two comment lines that enclose the table\n", path.c_str());
      return 2;
    }
    if (const base::Status saved = io::real::write_file(path, *written); !saved) return refuse(saved.error());
    document = *written;
  }
  const std::vector<std::string> wrong = objections(*document, bugs);
  for (const std::string& line : wrong) std::printf("%s: %s\n", path.c_str(), line.c_str());
  return wrong.empty() ? 0 : 1;
}

}  // namespace lockstep
