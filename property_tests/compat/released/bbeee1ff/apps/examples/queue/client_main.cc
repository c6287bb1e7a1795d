// queue: a command-line client of the job queue.
#include <charconv>
#include <cstdint>
#include <iostream>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include <lockstep/client.h>

#include "jobs.pb.h"

namespace {

int usage() {
  std::cerr << "usage: queue [--endpoints URL,...] [--cacert FILE] [--cert FILE --key FILE] COMMAND\n"
               "  put TEXT         add a job, and print its ID\n"
               "  take             wait for a job, and print its ID, attempt and text\n"
               "  ack ID ATTEMPT   finish a job that was taken\n"
               "  size             print how many jobs are ready and taken\n";
  return 2;
}

int fail(const lockstep::Error& error) {
  std::cerr << "queue: " << error.message << "\n";
  return 1;
}

template <typename Number>
std::optional<Number> parse_number(const std::string& text) {
  Number number = 0;
  const std::from_chars_result parsed = std::from_chars(text.data(), text.data() + text.size(), number);
  return parsed.ec == std::errc() && parsed.ptr == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

int run(lockstep::Client& client, const std::vector<std::string>& words) {
  if (words.size() == 2 && words[0] == "put") {
    jobs::PutRequest request;
    request.set_body(words[1]);
    const auto put = client.call<jobs::PutResponse>("Put", request);
    if (!put) return fail(put.error());
    std::cout << put->id() << "\n";
  } else if (words.size() == 1 && words[0] == "take") {
    const auto job = client.call<jobs::TakeResponse>("Take", jobs::TakeRequest(), lockstep::Client::kNoTimeout);
    if (!job) return fail(job.error());
    std::cout << job->id() << " " << job->attempt() << " " << job->body() << "\n";
  } else if (words.size() == 3 && words[0] == "ack") {
    const auto id = parse_number<std::uint64_t>(words[1]);
    const auto attempt = parse_number<std::uint32_t>(words[2]);
    if (!id || !attempt) return usage();
    jobs::AckRequest request;
    request.set_id(*id);
    request.set_attempt(*attempt);
    if (const auto ack = client.call<jobs::AckResponse>("Ack", request); !ack) return fail(ack.error());
  } else if (words.size() == 1 && words[0] == "size") {
    const auto size = client.call<jobs::SizeResponse>("Size", jobs::SizeRequest());
    if (!size) return fail(size.error());
    std::cout << size->ready() << " ready, " << size->taken() << " taken\n";
  } else {
    return usage();
  }
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  lockstep::Client::Options options;
  std::string endpoints = "localhost:2379";
  int next = 1;
  for (; next + 1 < argc && argv[next][0] == '-'; next += 2) {
    const std::string flag = argv[next];
    if (flag == "--endpoints") endpoints = argv[next + 1];
    else if (flag == "--cacert") options.ca_file = argv[next + 1];
    else if (flag == "--cert") options.cert_file = argv[next + 1];
    else if (flag == "--key") options.key_file = argv[next + 1];
    else return usage();
  }
  std::istringstream list(endpoints);
  for (std::string endpoint; std::getline(list, endpoint, ',');) options.endpoints.push_back(endpoint);
  lockstep::Client client("jobs.Queue", options);
  return run(client, {argv + next, argv + argc});
}
