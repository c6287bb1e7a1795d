#include "apps/lib/hosting/daemon/process/handover.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <nlohmann/json.hpp>

#include "apps/lib/flight/file_calls.h"
#include "core/base/assert.h"
#include "core/base/number.h"

namespace hosting::inline lockstep_internal {

namespace {

// Its value is the descriptor of a file in memory. The settings may include passwords, so they stay out of the environment.
constexpr const char* kHandoverVariable = "_LOCKSTEP_HANDOVER";

}  // namespace

std::optional<Handover> take_handover(Settings& settings) {
  const char* const variable = std::getenv(kHandoverVariable);  // NOLINT(concurrency-mt-unsafe)
  if (variable == nullptr) return std::nullopt;
  const int file = base::parse_number<int>(variable).value_or(-1);
  ::unsetenv(kHandoverVariable);  // NOLINT(concurrency-mt-unsafe)
  std::string bytes;
  if (!flight::read_at(file, 0, flight::size_of(file), bytes)) return std::nullopt;
  nlohmann::json all = nlohmann::json::from_cbor(bytes, true, false);
  if (!all.is_object() || all["process"] != ::getpid()) return std::nullopt;
  ::close(file);
  ::prctl(PR_SET_NAME, all["name"].get<std::string>().c_str());  // the kernel has named the process "exe"
  all["values"].get_to(settings.values);
  all["lists"].get_to(settings.lists);
  all["file"].get_to(settings.file);
  settings.warnings.clear();
  Handover handover;
  all["renewals"].get_to(handover.renewals);
  handover.directories = {all["data"].get<flight::FileId>(), all["wal"].get<flight::FileId>()};
  for (const nlohmann::json& socket : all["sockets"]) {
    ::fcntl(socket[1].get<int>(), F_SETFD, FD_CLOEXEC);
    handover.sockets.by_address.emplace(socket[0].get<std::string>(), socket[1].get<int>());
  }
  return handover;
}

base::Error execute_again(const std::vector<std::string>& arguments, const Settings& settings, const Handover& handover) {
  ASSERT(handover.directories.has_value());
  std::array<char, 16> name{};
  ::prctl(PR_GET_NAME, name.data());
  nlohmann::json all = {{"process", ::getpid()},   {"name", name.data()},   {"values", settings.values},
                        {"lists", settings.lists}, {"file", settings.file}, {"renewals", handover.renewals}};
  all["data"] = handover.directories->data;
  all["wal"] = handover.directories->wal;
  for (const auto& [address, socket] : handover.sockets.by_address) {
    ::fcntl(socket.get(), F_SETFD, 0);
    all["sockets"].push_back(nlohmann::json::array({address, socket.get()}));
  }
  std::string bytes;
  nlohmann::json::to_cbor(all, bytes);
  const flight::Descriptor file(::memfd_create("handover", 0));
  if (!file.is_open() || !flight::write_at(file.get(), 0, bytes)) return flight::system_failure("write to memory").error();
  ::setenv(kHandoverVariable, std::to_string(file.get()).c_str(), 1);  // NOLINT(concurrency-mt-unsafe)
  std::vector<std::string> texts = arguments;
  std::vector<char*> pointers = {program_invocation_name};
  for (std::string& text : texts) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  ::execv("/proc/self/exe", pointers.data());
  return flight::system_failure("execute /proc/self/exe").error();
}

}  // namespace hosting
