#include "property_tests/properties/planted/bank/bank.h"

#include <cstddef>
#include <optional>

namespace bank {

namespace {

using lockstep::Code;
using lockstep::Error;

constexpr std::size_t kAccountsMax = 1000;  // one handler lists all of them
constexpr std::size_t kNameBytesMax = 64;

Error unknown(const std::string& account) { return {Code::not_found, "no account is called " + account}; }

void add_line(Statement& statement, const std::string& account, std::uint64_t balance) {
  Statement::Line& line = *statement.add_lines();
  line.set_account(account);
  line.set_balance(balance);
}

}  // namespace

Bank::Bank() : Service("bank.Bank") {
  method("Open", &Bank::open);
  method("Deposit", &Bank::deposit);
  method("Transfer", &Bank::transfer);
  method("Balance", &Bank::balance);
}

Bank::Result Bank::open(lockstep::Write& /*at*/, const OpenRequest& request) {
  const std::string& account = request.account();
  if (account.empty() || account.size() > kNameBytesMax) return Error{Code::invalid_argument, "an account's name must have 1 to 64 bytes"};
  if (!balances_.contains(account)) balances_.put(account, 0);
  if (balances_.size() > kAccountsMax) return Error{Code::resource_exhausted, "the bank has reached its limit of 1000 accounts"};
  return statement({account});
}

Bank::Result Bank::deposit(lockstep::Write& /*at*/, const DepositRequest& request) {
  if (request.amount() > UINT64_MAX - total_.get()) return Error{Code::out_of_range, "the bank cannot hold that much money"};
  total_.set(total_.get() + request.amount());
  return credit(request.account(), request.amount(), {request.account()});
}

Bank::Result Bank::transfer(lockstep::Write& /*at*/, const TransferRequest& request) {
  const std::optional<std::uint64_t> funds = balances_.get(request.source());
  if (!funds) return unknown(request.source());
  if (*funds < request.amount()) {
    return Error{Code::failed_precondition,
                 request.source() + " has " + std::to_string(*funds) + ", which is less than " + std::to_string(request.amount())};
  }
  balances_.put(request.source(), *funds - request.amount());
  return credit(request.target(), request.amount(), {request.source(), request.target()});
}

Bank::Result Bank::balance(const BalanceRequest& request) const {
  if (balances_.contains(request.account())) return statement({request.account()});
  if (!request.account().empty()) return unknown(request.account());
  Statement all = statement({});
  for (const auto& [account, funds] : balances_) add_line(all, account, funds);
  return all;
}

Bank::Result Bank::credit(const std::string& account, std::uint64_t amount, std::initializer_list<std::string> shown) {
  const std::optional<std::uint64_t> funds = balances_.get(account);
  if (!funds) return unknown(account);
  if (amount == 0) return Error{Code::invalid_argument, "the amount must be at least 1"};
  balances_.put(account, *funds + amount);
  bookings_.set(bookings_.get() + 1);
  return statement(shown);
}

Statement Bank::statement(std::initializer_list<std::string> accounts) const {
  Statement statement;
  statement.set_bookings(bookings_.get());
  for (const std::string& account : accounts) add_line(statement, account, balances_.get(account).value());
  return statement;
}

}  // namespace bank
