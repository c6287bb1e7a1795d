// bank: the bank's command-line client. Exit codes: 0 done, 1 rejected, 2 bad arguments or no response.
#include <chrono>
#include <cstdint>
#include <iostream>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <lockstep/client.h>

#include "bank.pb.h"
#include "core/base/number.h"
#include "core/base/text.h"

namespace bank {
namespace {

constexpr const char* kUsage =
    "usage: bank HOST:PORT[,HOST:PORT...] open ACCOUNT\n"
    "                                     deposit ACCOUNT AMOUNT\n"
    "                                     transfer FROM TO AMOUNT\n"
    "                                     balance [ACCOUNT]\n";

// nullopt: the words are not a command.
std::optional<lockstep::Result<Statement>> call(lockstep::Client& client, const std::vector<std::string>& words) {
  const std::optional<std::uint64_t> amount = base::parse_number<std::uint64_t>(words.back());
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
  for (const std::string_view endpoint : base::split(endpoints, ',')) options.endpoints.emplace_back(endpoint);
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
