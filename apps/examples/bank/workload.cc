#include "apps/examples/bank/workload.h"

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/examples/bank/bank.h"
#include "sim/service/call.h"

namespace bank {

namespace {

using google::protobuf::Message;
using sim::service::Answer;
using sim::service::call_line;
using std::chrono::milliseconds;
using std::chrono::seconds;

// It checks everything before it changes anything. The clients stay far below the bank's limits.
class BankModel final : public sim::service::Model {
 public:
  Answer write(sim::service::Step& /*at*/, const Message& request) override {
    if (const auto* const open = dynamic_cast<const OpenRequest*>(&request)) {
      balances_.emplace(open->account(), 0);
      return statement({open->account()});
    }
    if (const auto* const deposit = dynamic_cast<const DepositRequest*>(&request)) return book({deposit->account()}, deposit->amount());
    const auto& transfer = dynamic_cast<const TransferRequest&>(request);
    if (!balances_.contains(transfer.source())) return lockstep::Code::not_found;
    if (balances_[transfer.source()] < transfer.amount()) return lockstep::Code::failed_precondition;
    return book({transfer.source(), transfer.target()}, transfer.amount());
  }

  Answer read(const Message& request) const override {
    const std::string& wanted = dynamic_cast<const BalanceRequest&>(request).account();
    std::vector<std::string> accounts;
    for (const auto& account : balances_) {
      if (wanted.empty() || account.first == wanted) accounts.push_back(account.first);
    }
    if (accounts.empty() && !wanted.empty()) return lockstep::Code::not_found;
    return statement(accounts);
  }

  void add_rows(sim::service::Rows& rows) const override {
    std::uint64_t total = 0;
    for (const auto& [account, balance] : balances_) {
      rows.add("balances", account, balance);
      total += balance;
    }
    if (bookings_ == 0) return;
    rows.add("total", std::string(), total);
    rows.add("bookings", std::string(), bookings_);
  }

 private:
  // Moves the amount to the last account, from the first if there are two.
  Answer book(const std::vector<std::string>& accounts, std::uint64_t amount) {
    if (!balances_.contains(accounts.back())) return lockstep::Code::not_found;
    if (amount == 0) return lockstep::Code::invalid_argument;
    if (accounts.size() == 2) balances_[accounts.front()] -= amount;
    balances_[accounts.back()] += amount;
    ++bookings_;
    return statement(accounts);
  }

  Statement statement(const std::vector<std::string>& accounts) const {
    Statement statement;
    statement.set_bookings(bookings_);
    for (const std::string& account : accounts) {
      Statement::Line& line = *statement.add_lines();
      line.set_account(account);
      line.set_balance(balances_.at(account));
    }
    return statement;
  }

  std::map<std::string, std::uint64_t> balances_;
  std::uint64_t bookings_ = 0;
};

// A few accounts, of which the last is never opened. Transfers often exceed the balance.
std::string draw_call(const sim::Plan& plan, sim::Draft& draft, const io::sim::Identity& who) {
  const std::uint64_t opened_count = 2 + draft.below("accounts", {}, 5);
  const auto account = [&](const char* field, std::uint64_t count) {
    return std::string(field) + ": \"a" + std::to_string(draft.below(field, who, count)) + "\"";
  };
  const std::string amount = " amount: " + std::to_string(draft.below("amount", who, 60));
  const base::Duration timeout = draft.between("timeout", who, milliseconds(20), seconds(6));
  std::optional<std::uint32_t> member;
  if (draft.below("is-direct", who, 5) == 0) member = draft.below("member", who, plan.members);
  switch (draft.below("method", who, 10)) {
    case 0: return call_line("Open", timeout, account("account", opened_count), member);
    case 1: return call_line("Deposit", timeout, account("account", opened_count + 1) + amount, member);
    case 2: return call_line("Balance", timeout, account("account", opened_count + 1), member);
    case 3: return call_line("Balance", timeout, "", member);
    default: break;
  }
  const std::string source = account("source", opened_count + 1);
  return call_line("Transfer", timeout, source + " " + account("target", opened_count + 1) + amount, member);
}

void draw(const sim::Plan& plan, sim::Draft& draft) {
  for (std::uint32_t client = 0; client < draft.processes(); ++client) {
    const std::uint64_t count = 30 + draft.below("lines", {client}, 200);
    for (std::uint64_t i = 0; i < count; ++i) {
      const base::Duration at = draft.between("at", {client, i}, milliseconds(300), plan.faults_until);
      draft.add(client, at, draw_call(plan, draft, {client, i}));
    }
    const base::Duration last_at = plan.faults_until + draft.between("last-at", {client}, milliseconds(10), seconds(8));
    draft.add(client, last_at, call_line("Transfer", seconds(4), R"(source: "a0" target: "a1" amount: 1)"));
    draft.add(client, last_at, call_line("Balance", seconds(4), ""));
  }
  if (draft.below("disturbs-clients", {}, 3) == 0) draft.disturb_processes();
}

}  // namespace

sim::service::Workload make_workload() {
  return {.name = "bank",
          .promise = "each write takes effect once, a read sees every acknowledged write, and the balances add up to the deposits",
          .make_service = [] { return std::make_unique<Bank>(); },
          .make_model = [] { return std::make_unique<BankModel>(); },
          .draw = draw,
          .follow_up = nullptr};
}

}  // namespace bank
