// shopd: the service that wide.py measures, and the callers and baselines that need C++.
//
//   shopd FLAGS...                          a member
//   shopd sqlite FILE                       see plain_sqlite.h
//   shopd client URL METHOD ROWS CALLS      prints the CPU seconds of that many calls with lockstep::Client
//   shopd embedded DIR METHOD ROWS CALLS    the same for a member in this process, with the data that a member has left in DIR
#include <chrono>
#include <cstdint>
#include <exception>
#include <iostream>
#include <stdexcept>
#include <string>
#include <vector>

#include <lockstep/client.h>
#include <lockstep/member.h>

#include "property_tests/bench/service/wide/plain_sqlite.h"
#include "property_tests/bench/service/wide/shop.h"

namespace {

template <class Value>
Value must(lockstep::Result<Value> result) {
  if (!result) throw std::runtime_error(result.error().message);
  return std::move(*result);
}

// `call(response, method, request)` makes one call.
void time_calls(const std::vector<std::string>& arguments, const auto& call) {
  shop::Query query;
  query.set_count(std::stoull(arguments.at(3)));
  const shop::Orders orders = call(shop::Orders(), "List", query);
  const double before = shop::cpu_seconds();
  for (std::uint64_t left = std::stoull(arguments.at(4)); left > 0; --left) {
    if (arguments.at(2) == "List") {
      call(shop::Orders(), "List", query);
    } else {
      call(shop::Count(), "PutMany", orders);
    }
  }
  std::cout << shop::cpu_seconds() - before << '\n';
}

void time_client(const std::vector<std::string>& arguments) {
  lockstep::Client client("shop.Shop", {.endpoints = {arguments.at(1)}});
  time_calls(arguments, [&client]<class Response>(const Response&, const char* method, const auto& request) {
    return must(client.call<Response>(method, request));
  });
}

void time_embedded(const std::vector<std::string>& arguments) {
  const lockstep::Member member = must(lockstep::start<shop::Shop>({.settings = {{"name", "m0"}, {"data-dir", arguments.at(1)}}}));
  time_calls(arguments, [&member]<class Response>(const Response&, const char* method, const auto& request) {
    return must(member.call<Response>(method, request).get());
  });
}

}  // namespace

int main(int argc, char** argv) try {
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  const std::string mode = arguments.empty() ? "" : arguments.front();
  if (mode == "sqlite") {
    shop::serve_plain_sqlite(arguments.at(1).c_str());
  } else if (mode == "client") {
    time_client(arguments);
  } else if (mode == "embedded") {
    time_embedded(arguments);
  } else {
    return lockstep::serve<shop::Shop>(argc, argv);
  }
  return 0;
} catch (const std::exception& error) {
  std::cerr << "shopd: " << error.what() << '\n';
  return 1;
}
