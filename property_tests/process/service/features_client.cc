// features_client: lockstep::Client against featuresd, for features_test.py.
//
// usage: features_client ENDPOINT,... feed COUNT   prints the values of that many messages of Feed, one a line
//        features_client ENDPOINT,... stale KEY    prints the row's value, from a stale read
#include <chrono>
#include <iostream>
#include <optional>
#include <sstream>
#include <string>

#include "features.pb.h"
#include "lockstep/client.h"

namespace {

int fail(const lockstep::Error& error) {
  std::cerr << error.message << '\n';
  return 1;
}

int print_feed(lockstep::Client& client, int count) {
  lockstep::Stream<features::Row> feed = client.stream<features::Row>("Feed", features::Row());
  while (count > 0) {
    // The stream must stay usable after a timeout.
    const std::optional<features::Row> row = feed.next(std::chrono::milliseconds(50));
    if (!row && feed.error()->code != lockstep::Code::deadline_exceeded) return fail(*feed.error());
    if (!row) continue;
    std::cout << row->value() << '\n' << std::flush;
    --count;
  }
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4) return 2;
  lockstep::Client::Options options;
  std::istringstream endpoints(argv[1]);
  for (std::string endpoint; std::getline(endpoints, endpoint, ',');) options.endpoints.push_back(endpoint);
  lockstep::Client client("features.Rows", options);
  if (std::string(argv[2]) == "feed") return print_feed(client, std::stoi(argv[3]));
  features::Row request;
  request.set_key(argv[3]);
  const lockstep::Result<features::Row> row = client.call_stale<features::Row>("Get", request);
  if (!row) return fail(row.error());
  std::cout << row->value() << '\n';
  return 0;
}
