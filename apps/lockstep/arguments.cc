#include "apps/lockstep/arguments.h"

#include <charconv>
#include <cmath>
#include <cxxopts.hpp>
#include <map>
#include <string_view>

#include "apps/lockstep/bench/options.h"

namespace lockstep {

namespace {

tl::unexpected<base::Error> refuse(std::string text) { return base::fail(base::Code::invalid, std::move(text)); }

bool parse_positive(std::string_view text, double& out) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  return error == std::errc() && end == text.data() + text.size() && std::isfinite(out) && out > 0 && out < 1e9;
}

// host:port,host:port
bool parse_endpoints(std::string_view text, bool wants_tls, std::vector<io::Address>& out) {
  for (;;) {
    const std::size_t comma = text.find(',');
    const std::optional<io::Address> address = parse_address(text.substr(0, comma), wants_tls);
    if (!address) return false;
    out.push_back(*address);
    if (comma == std::string_view::npos) return true;
    text.remove_prefix(comma + 1);
  }
}

// An option that only drive takes; what is wrong with it, or empty.
std::string take_drive_option(const std::string& key, const std::string& value, DriveOptions& out) {
  std::uint64_t number = 0;
  double amount = 0;
  if (key == "clients" || key == "keys") {
    if (!runs::parse_number(value, number) || number == 0 || number > 10000) return "--" + key + " takes a number from 1 to 10000";
    if (key == "clients") out.clients = static_cast<unsigned>(number);
    else out.load.keys = static_cast<std::uint32_t>(number);
    return {};
  }
  if (key == "cacert" || key == "cert" || key == "key") {
    (key == "cacert" ? out.tls.trusted_ca_file : key == "cert" ? out.tls.own.certificate_file : out.tls.own.key_file) = value;
    return value.empty() ? "--" + key + " takes a file" : "";
  }
  if (key == "user" || key == "password") {
    (key == "user" ? out.user.name : out.user.password) = value;
    return value.empty() ? "--" + key + " is empty" : "";
  }
  if (!parse_positive(value, amount)) return "--" + key + " takes a positive number";
  if (key == "seconds") out.seconds = amount;
  else if (key == "rate") out.rate = amount;
  else (key == "timeout" ? out.request_timeout : out.settle_timeout) = std::chrono::duration_cast<base::Duration>(std::chrono::duration<double>(amount));
  return {};
}

}  // namespace

std::string usage() {
  return
      "lockstep bugs    [NAME…] --source DIR --work DIR [--seeds A..B | --bases N] [--cpu-limit SECONDS] [--jobs N] [--json]\n"
      "                 [--without-fault]   those that need a kind of fault, where it does not happen: none may be found\n"
      "                 [--guided]   search as `sim --guided` does\n"
      "lockstep mutate  [PATH…] --source DIR --work DIR [--count N] [--seed N] [--cpu-limit SECONDS] [--jobs N] [--json]\n"
      "                 small mistakes that nobody has thought of, in the files at PATH: who finds them?\n"
      "lockstep faults  [SUMMARY…] --source DIR   is the table of docs/fault-model.md right? With summaries of `sim --json` it is written first\n"
      "lockstep check   HISTORY [--json]   is it strictly serializable?\n"
      "lockstep check   --generate OPERATIONS [--seed N] [-o HISTORY] [--json]   the same of a history made up, to measure\n"
      "lockstep drive   --endpoints HOST:PORT,… -o HISTORY [--clients N] [--seconds S] [--rate PER_SECOND] [--seed N] [--keys N]\n"
      "                 [--timeout S] [--settle S] [--cacert FILE] [--cert FILE --key FILE]\n"
      "                 [--user NAME[:PASSWORD]] [--password PASSWORD] [--json]   clients against lockstepd or etcd, recorded and checked\n"
      "lockstep bench   put|range|txn|mixed|footprint --endpoint HOST:PORT | --spawn PROGRAM   see `lockstep bench --help`\n"
      "lockstep flight  list|save|export   the flight recordings of a member, and how to replay one; see `lockstep flight --help`\n"
      "lockstep stage   RECORDING… -o TRACE   a recorded incident as a run of the simulator; see `lockstep stage --help`\n"
      "lockstep doctor  HOST:PORT,…   what is wrong with a cluster, and what to do about it; see `lockstep doctor --help`\n"
      "lockstep replay  DATA-DIR   does this member start, what has it promised, and what is in it? See `lockstep replay --help`\n"
      "lockstep report  DATA-DIR -o PAGE.html   its start as one page\n"
      "lockstep snapshot save FILE   backups, as etcdctl and etcdutl make and read them; see `lockstep snapshot --help`\n"
      "\n"
      "Exit codes: 0 all is well, 1 a run failed, or a history, or a planted mistake was not found, 2 the command line or a file is wrong.\n";
}

base::Result<Arguments> parse_arguments(int argc, const char* const* argv) {
  Arguments out;
  if (argc < 2) return refuse("a command is missing");
  out.command = argv[1];
  if (out.command == "mutate") out.cpu_seconds_max = 60;
  // What each command takes besides --json and --help.
  const std::map<std::string, std::string> kTakes = {
      {"bugs", "source work seeds bases cpu-limit jobs without-fault guided"},
      {"mutate", "source work count seed cpu-limit jobs"},
      {"faults", "source"},
      {"check", "generate seed output"},
      {"drive", "endpoints cacert cert key user password clients seconds rate seed keys timeout settle output"},
  };
  const auto takes = kTakes.find(out.command);
  if (takes == kTakes.end()) return refuse("there is no command `" + out.command + "`");
  cxxopts::Options options("lockstep " + out.command);
  options.add_options()("seed", "", cxxopts::value<std::string>())("seeds", "", cxxopts::value<std::string>())(
      "jobs", "", cxxopts::value<std::string>())("json", "")("without-fault", "")("guided", "")("o,output", "", cxxopts::value<std::string>())(
      "endpoints", "", cxxopts::value<std::string>())("cacert", "", cxxopts::value<std::string>())(
      "cert", "", cxxopts::value<std::string>())("key", "", cxxopts::value<std::string>())("user", "", cxxopts::value<std::string>())(
      "password", "", cxxopts::value<std::string>())("clients", "", cxxopts::value<std::string>())(
      "seconds", "", cxxopts::value<std::string>())("rate", "", cxxopts::value<std::string>())(
      "keys", "", cxxopts::value<std::string>())("timeout", "", cxxopts::value<std::string>())(
      "settle", "", cxxopts::value<std::string>())(
      "generate", "", cxxopts::value<std::string>())(
      "bases", "", cxxopts::value<std::string>())("count", "", cxxopts::value<std::string>())("cpu-limit", "", cxxopts::value<std::string>())(
      "source", "", cxxopts::value<std::string>())("work", "", cxxopts::value<std::string>())(
      "files", "", cxxopts::value<std::vector<std::string>>());
  options.parse_positional({"files"});
  std::vector<std::string> endpoints;  // read once the TLS flags are known
  try {
    const cxxopts::ParseResult parsed = options.parse(argc - 1, argv + 1);
    for (const cxxopts::KeyValue& argument : parsed.arguments()) {
      const std::string& key = argument.key();
      const std::string& value = argument.value();
      if (key != "json" && key != "files" && (" " + takes->second + " ").find(" " + key + " ") == std::string::npos) {
        return refuse("`lockstep " + out.command + "` takes no --" + key);
      }
      std::uint64_t number = 0;
      if (key == "seed" || key == "seeds") {
        if (!runs::parse_seeds(value, out.seeds)) return refuse("--" + key + " takes a number or a range such as 1..200, not `" + value + "`");
      } else if (key == "bases") {
        if (!runs::parse_number(value, out.bases) || out.bases == 0 || out.bases > 1000) return refuse("--bases takes a number from 1 to 1000");
      } else if (key == "count") {
        if (!runs::parse_number(value, out.count) || out.count == 0 || out.count > 10'000) return refuse("--count takes a number from 1 to 10000");
      } else if (key == "cpu-limit") {
        if (!runs::parse_number(value, out.cpu_seconds_max) || out.cpu_seconds_max == 0) return refuse("--cpu-limit takes seconds");
      } else if (key == "jobs") {
        if (!runs::parse_jobs(value, out.jobs)) return refuse("--jobs takes a number from 1 to 256");
      } else if (key == "generate") {
        if (!runs::parse_number(value, number) || number == 0 || number > 100'000'000) return refuse("--generate takes a number up to 100000000");
        out.generate = static_cast<std::uint32_t>(number);
      } else if (key == "endpoints") {
        endpoints.push_back(value);
      } else if (key == "output") {
        out.output = value;
      } else if (key == "source") {
        out.source = value;
      } else if (key == "work") {
        out.work = value;
      } else if (key == "without-fault") {
        out.without_fault = true;
      } else if (key == "guided") {
        out.guided = true;
      } else if (key == "json") {
        out.json = true;
      } else if (key != "files") {
        if (const std::string wrong = take_drive_option(key, value, out.drive); !wrong.empty()) return refuse(wrong);
      }
    }
    if (parsed.count("files") > 0) out.files = parsed["files"].as<std::vector<std::string>>();
  } catch (const cxxopts::exceptions::exception& error) {
    return refuse(error.what());
  }
  if (out.command == "drive") {
    for (const std::string& list : endpoints) {
      if (!parse_endpoints(list, has_tls_files(out.drive.tls), out.drive.endpoints)) return refuse("--endpoints takes HOST:PORT,HOST:PORT…");
    }
    if (out.drive.endpoints.empty()) return refuse("`lockstep drive` needs --endpoints HOST:PORT,…");
    if (out.output.empty()) return refuse("`lockstep drive` needs -o FILE for the history");
    if (out.drive.tls.own.certificate_file.empty() != out.drive.tls.own.key_file.empty()) return refuse("--cert and --key go together");
    const std::optional<User> user = parse_user(out.drive.user.name, out.drive.user.password);
    if (!user) return refuse(std::string(kUserIsNotWhole));
    out.drive.user = *user;
    out.drive.load.seed = out.seeds.first;
    out.drive.output = out.output;
    out.drive.json = out.json;
  }
  if (out.command == "check" && (out.files.size() == 1) == (out.generate > 0)) {
    return refuse("`lockstep check` takes one history, or --generate OPERATIONS");
  }
  if (out.command == "check" && out.generate == 0 && !out.output.empty()) return refuse("`lockstep check -o` goes with --generate");
  if ((out.command == "bugs" || out.command == "mutate") && out.work.empty()) {
    return refuse("`lockstep " + out.command + "` needs --work DIR, where it builds");
  }
  if (out.command == "drive" && !out.files.empty()) return refuse("`lockstep drive` takes no file: `" + out.files[0] + "`");
  return out;
}

}  // namespace lockstep
