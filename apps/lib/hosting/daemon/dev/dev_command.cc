#include "apps/lib/hosting/daemon/dev/dev_command.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <string_view>
#include <utility>

#include "apps/lib/hosting/daemon/dev/local_cluster.h"
#include "apps/lib/runs/command_table.h"
#include "apps/lib/runs/shell_word.h"
#include "core/base/format.h"
#include "core/base/number.h"
#include "io/real/whole_file.h"

namespace hosting::inline lockstep_internal {

namespace {

constexpr int kDevMemberCount = 3;
constexpr int kDevPortCount = 2 * kDevMemberCount;  // the client ports, and then the peer ports

// With one of these, a member could join a real cluster, or open its data.
bool defines_cluster(std::string_view flag) {
  for (const std::string_view prefix : {"listen-", "advertise-", "initial-advertise-", "initial-cluster", "discovery"}) {
    if (flag.starts_with(prefix)) return true;
  }
  return flag == "name" || flag == "data-dir" || flag == "wal-dir" || flag == "flight-recorder-dir" || flag == "config-file" ||
         flag == "force-new-cluster";
}

base::Status isolate_members(const Program& program, const std::vector<std::string>& member_flags) {
  for (std::string_view word : member_flags) {
    if (!word.starts_with('-')) continue;
    word.remove_prefix(word.starts_with("--") ? 2 : 1);
    const std::string flag(word.substr(0, word.find('=')));
    const bool is_shared = std::ranges::count(shared_flags(), flag, &Flag::name) > 0;
    if (is_shared && defines_cluster(flag))
      return runs::usage_error("`dev` sets up the cluster itself, so its members cannot take --" + flag);
  }
  for (const Flag& flag : shared_flags()) {
    if (defines_cluster(flag.name)) ::unsetenv(program.variable_of(flag).c_str());
  }
  return {};
}

base::Status check_ports(int first) {
  for (int port = first; port < first + kDevPortCount; ++port) {
    const io::real::Descriptor socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const int is_on = 1;
    ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &is_on, sizeof is_on);
    const sockaddr_in address{AF_INET, htons(static_cast<std::uint16_t>(port)), {htonl(INADDR_LOOPBACK)}, {}};
    if (::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) continue;
    return base::fail(base::Code::io, "cannot listen on 127.0.0.1:" + std::to_string(port) + ": " + std::strerror(errno) +
                                          "; stop the program that uses it, or give a new cluster another --port, such as 0");
  }
  return {};
}

// Below the ports of outgoing connections, one of which could take the port of a member that is down.
int find_free_ports() {
  constexpr int kFirstPort = 4000;
  constexpr int kBlockCount = 900;
  int port = 0;
  for (int attempt = 0; attempt < kBlockCount; ++attempt) {
    port = kFirstPort + (::getpid() + attempt) % kBlockCount * kDevPortCount;
    if (check_ports(port)) break;
  }
  return port;
}

// The members store each other's URLs, so a directory keeps its ports.
base::Result<int> choose_ports(const runs::Flags& flags, const std::filesystem::path& directory) {
  const std::string text = flags.text("port");
  int port = base::parse_number<int>(text).value_or(-1);
  if (port < 0 || port > 65536 - kDevPortCount) {
    return runs::bad_value({"port", text}, "a number from 0 to 65530");
  }

  std::error_code error;
  const std::filesystem::path file = directory / "dev-port";
  const base::Result<std::string> stored_text = io::real::read_file(file);
  if (!stored_text && stored_text.error().code != base::Code::not_found) return base::fail(stored_text.error());
  if (const int stored = base::leading_number<int>(stored_text.value_or("")).value_or(0); stored != 0) {
    if (flags.is_given("port") && port != 0 && port != stored) {
      return runs::usage_error(base::format("the cluster in {} has the port {}; omit --port", directory.string(), stored));
    }
    if (check_ports(stored)) return stored;
    return base::fail(
        base::Code::io,
        base::format("the cluster in {} needs the six ports from {}, and one is in use; stop the other `dev`, or the program that uses it",
                     directory.string(), stored));
  }
  if (std::filesystem::exists(directory, error) && !std::filesystem::is_empty(directory, error)) {
    return runs::usage_error(directory.string() + " is not empty, and `dev` has not made it; choose another --data-dir");
  }

  if (port == 0) port = find_free_ports();
  if (base::Status free = check_ports(port); !free) return base::fail(free.error());
  std::filesystem::create_directories(directory, error);
  if (error) return base::fail(base::Code::io, base::format("cannot write {}: {}", file.string(), error.message()));
  if (const base::Status written = io::real::write_file(file, base::format("{}\n", port)); !written) return base::fail(written.error());
  return port;
}

std::string loopback_url(int port) { return "http://127.0.0.1:" + std::to_string(port); }
std::string dev_member_name(int number) { return "m" + std::to_string(number + 1); }

std::vector<std::string> member_command(const Program& program, const std::filesystem::path& directory, int port, int number) {
  const int peer_port = port + kDevMemberCount;
  std::string cluster;
  for (int i = 0; i < kDevMemberCount; ++i) cluster += (i > 0 ? "," : "") + dev_member_name(i) + "=" + loopback_url(peer_port + i);
  std::error_code error;
  std::vector<std::string> command = {std::filesystem::read_symlink("/proc/self/exe", error),
                                      "--name=" + dev_member_name(number),
                                      "--data-dir=" + (directory / dev_member_name(number)).string(),
                                      "--listen-client-urls=" + loopback_url(port + number),
                                      "--advertise-client-urls=" + loopback_url(port + number),
                                      "--listen-peer-urls=" + loopback_url(peer_port + number),
                                      "--initial-advertise-peer-urls=" + loopback_url(peer_port + number),
                                      "--initial-cluster=" + cluster};
  // A member refuses a flag whose variable is set too.
  const auto is_unset = [&program](const char* name) { return std::getenv((program.variable_prefix() + name).c_str()) == nullptr; };
  if (is_unset("LOG_FORMAT")) command.emplace_back("--log-format=console");
  if (is_unset("UPGRADE_FINALIZATION")) command.emplace_back("--upgrade-finalization=automatic");
  return command;
}

void print_instructions(const Program& program, const std::list<ChildMember>& members, int port, const std::filesystem::path& directory,
                        const std::string& about_data) {
  std::string endpoints;
  std::string text = "\nThree members are ready:\n\n";
  int own_port = port;
  for (const ChildMember& member : members) {
    const std::string endpoint = "127.0.0.1:" + std::to_string(own_port++);
    endpoints += (endpoints.empty() ? "" : ",") + endpoint;
    text += base::format("  {}  {}  process {}\n", member.name(), endpoint, member.pid());
  }
  text += "\nEndpoints:    " + endpoints + "\nStatus page:  " + loopback_url(port) + "/ui\n";
  if (!program.is_etcd()) {
    const std::string first_member = std::filesystem::absolute(directory / dev_member_name(0)).string();
    text += "Administer:   lockstep member list --endpoints " + runs::shell_word(first_member) + "\n";
  }
  text += "A first call: " + program.first_call("127.0.0.1:" + std::to_string(port)) + "\n\n";
  text += "A member that you kill restarts. Ctrl-C stops all of them, and " + about_data + ".\n\n";
  base::print("{}", text);
  std::fflush(stdout);
}

base::Result<int> run_cluster_in(const std::filesystem::path& directory, const Program& program, const runs::Flags& flags) {
  const base::Result<int> port = choose_ports(flags, directory);
  if (!port) return base::fail(port.error());
  std::list<ChildMember> members;
  bool has_data = false;
  for (int number = 0; number < kDevMemberCount; ++number) {
    std::error_code error;
    has_data = has_data || std::filesystem::exists(directory / dev_member_name(number) / "wal", error);
    std::vector<std::string> command = member_command(program, directory, *port, number);
    command.insert(command.end(), flags.words().begin(), flags.words().end());
    members.emplace_back(dev_member_name(number), std::move(command));
  }

  const std::string about_data = (flags.is_given("data-dir") ? "keeps their data in " : "deletes their data in ") + directory.string();
  const auto try_founding = [&] { return has_data || program.try_founding(directory / dev_member_name(0)); };
  const base::Status ended = supervise(members, try_founding, [&] { print_instructions(program, members, *port, directory, about_data); });
  if (!ended) return base::fail(ended.error());
  return 0;
}

base::Result<int> run_dev_cluster(const Program& program, const runs::Flags& flags) {
  if (base::Status isolated = isolate_members(program, flags.words()); !isolated) return base::fail(isolated.error());
  if (flags.is_given("data-dir")) {
    if (flags.text("data-dir").empty()) return runs::usage_error("--data-dir needs a directory");
    return run_cluster_in(flags.text("data-dir"), program, flags);
  }

  std::error_code error;
  std::string directory = std::filesystem::temp_directory_path(error) / (program.name() + "-dev-XXXXXX");
  if (error || ::mkdtemp(directory.data()) == nullptr) {
    return base::fail(base::Code::io, "cannot make a temporary directory; correct TMPDIR, or use --data-dir");
  }
  base::Result<int> code = run_cluster_in(directory, program, flags);
  std::filesystem::remove_all(directory, error);
  return code;
}

}  // namespace

int run_dev_command(const Program& program, std::vector<std::string> arguments) {
  const runs::Command command{
      .name = "dev",
      .arguments = "[-- MEMBER-FLAGS]",
      .summary = "run three members on this machine",
      .description =
          "Starts three members on 127.0.0.1, merges their logs on stderr, and prints how to call them. A member that dies restarts with "
          "the executable that is then on disk, so killing one after the other is a rolling upgrade. Ctrl-C stops all of them.\n"
          "Every member gets the flags after `--`. This is not for production, because the members share one machine.",
      .flags = {{"port", "PORT", "the first of six ports: three for clients, and three for peers; with 0 it finds free ones", "8001"},
                {"data-dir", "DIR", "keep the data in this directory; without it, the data is deleted at the end"}},
      .example = "dev --data-dir data -- --log-level warn",
      .exit_codes = "0 it was stopped; 2 invalid command line, or a member cannot start.",
      .run = [&program](const runs::Flags& flags) { return run_dev_cluster(program, flags); }};

  for (auto word = arguments.begin(); word != arguments.end() && *word != "--"; ++word) {
    const std::string flag = word->starts_with("--") ? word->substr(2, word->find('=') - 2) : "";
    if (program.find_flag(flag) == nullptr || flag == "data-dir" || flag == "port" || flag == "help") continue;
    base::println(stderr, "{}: --{} is a flag of the members, so it belongs behind `dev --`", program.name(), flag);
    return 2;
  }
  return runs::dispatch({program.name(), "", {{"Commands", {command}}}}, std::move(arguments));
}

}  // namespace hosting
