// bank: the bank's command-line client. Exit codes: 0 done, 1 rejected, 2 bad arguments or no response.
#include <charconv>
#include <chrono>
#include <cstdint>
#include <iostream>
#include <optional>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include <lockstep/client.h>

#include "bank.pb.h"

namespace bank {
namespace {

constexpr const char* kUsage =
    "usage: bank HOST:PORT[,HOST:PORT...] open ACCOUNT\n"
    "                                     deposit ACCOUNT AMOUNT\n"
    "                                     transfer FROM TO AMOUNT\n"
    "                                     balance [ACCOUNT]\n";

std::optional<std::uint64_t> parse_amount(const std::string& text) {
  std::uint64_t amount = 0;
  const char* const end = text.data() + text.size();
  const std::from_chars_result parsed = std::from_chars(text.data(), end, amount);
  return parsed.ec == std::errc() && parsed.ptr == end ? std::optional(amount) : std::nullopt;
}

// nullopt: the words are not a command.
std::optional<lockstep::Result<Statement>> call(lockstep::Client& client, const std::vector<std::string>& words) {
  const std::optional<std::uint64_t> amount = parse_amount(words.back());
  if (words[0] == "open" && words.size() == 2) {
    OpenRequest request;
    request.set_account(words[1]);
    return client.call<Statement>("Open", request);
  }
  if (words[0] == "deposit" && words.size() == 3 && amount) {
    DepositRequest request;
    request.set_account(words[1]);
    request.set_amount(*amount);
    return client.call<Statement>("Deposit", request);
  }
  if (words[0] == "transfer" && words.size() == 4 && amount) {
    TransferRequest request;
    request.set_source(words[1]);
    request.set_target(words[2]);
    request.set_amount(*amount);
    return client.call<Statement>("Transfer", request);
  }
  if (words[0] != "balance" || words.size() > 2) return std::nullopt;
  BalanceRequest request;
  if (words.size() == 2) request.set_account(words[1]);
  return client.call<Statement>("Balance", request);
}

int usage() {
  std::cerr << kUsage;
  return 2;
}

int run(const std::string& endpoints, const std::vector<std::string>& words) {
  lockstep::Client::Options options{.timeout = std::chrono::seconds(30)};
  std::istringstream list(endpoints);
  for (std::string endpoint; std::getline(list, endpoint, ',');) options.endpoints.push_back(endpoint);
  lockstep::Client client("bank.Bank", std::move(options));
  const std::optional<lockstep::Result<Statement>> result = call(client, words);
  if (!result) return usage();
  if (!*result) {
    std::cerr << "bank: " << result->error().message << '\n';
    return result->error().message.starts_with("lockstep: ") ? 2 : 1;  // only the bank's own errors lack this prefix
  }
  for (const Statement::Line& line : (*result)->lines()) std::cout << line.account() << ' ' << line.balance() << '\n';
  return 0;
}

}  // namespace
}  // namespace bank

int main(int argc, char** argv) { return argc < 3 ? bank::usage() : bank::run(argv[1], {argv + 2, argv + argc}); }
