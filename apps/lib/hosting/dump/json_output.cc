// Defines json_output() (output.h).
#include <stdio_ext.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "apps/lib/hosting/dump/output.h"
#include "core/node/gateway/json_string.h"
#include "core/service/inspect/row_json.h"
#include "io/real/errors.h"
#include "io/real/writeback.h"

namespace hosting::dump::inline lockstep_internal {

namespace {

std::unexpected<base::Error> stdout_failure() {
  const int error_number = errno;
  // `dump` reports this failure itself, or ends silently if the pipe is closed. So the dispatcher must not find it again.
  ::__fpurge(stdout);
  std::clearerr(stdout);
  return base::fail(error_number == EPIPE ? base::Code::unavailable : base::Code::io,
                    "the output is incomplete: " + io::real::reason_text(error_number));
}

class JsonOutput final : public Output {
 public:
  base::Result<Written> write(const service::TableInfo& table, std::string_view key, std::string_view value) override {
    node::append_json_text(line_.assign("{\"table\":"), table.name);
    const bool key_fits = service::append_json_member(line_, "key", table.key, key, types_);
    const bool value_fits = service::append_json_member(line_, "value", table.value, value, types_);
    line_.append("}\n");
    if (std::fwrite(line_.data(), 1, line_.size(), stdout) != line_.size()) return stdout_failure();
    // The output may be a file on a member's disk.
    errno = writeback_.on_write_paced(STDOUT_FILENO, line_.size());
    if (errno != 0) return stdout_failure();
    return key_fits && value_fits ? Written::decoded : Written::raw;
  }

  base::Status finish(const service::Header& /*header*/, base::LogIndex /*applied*/) override {
    return std::fflush(stdout) == 0 ? base::Status() : stdout_failure();
  }

 private:
  node::JsonTypes types_;
  std::string line_;
  io::real::Writeback writeback_;
};

}  // namespace

std::unique_ptr<Output> json_output() { return std::make_unique<JsonOutput>(); }

}  // namespace hosting::dump
