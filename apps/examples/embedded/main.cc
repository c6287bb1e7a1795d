// tally_server: a program with its own main(), gRPC server, signals and log, and a member inside.
//
// usage: tally_server ADDRESS [SETTING=VALUE...]
#include <grpcpp/grpcpp.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdint>
#include <iostream>
#include <string>
#include <vector>

#include <lockstep/member.h>

#include "tally.grpc.pb.h"

namespace tally {

class ReplicatedTotals : public lockstep::Service {
 public:
  ReplicatedTotals() : Service("tally.Totals") {
    method("Add", &ReplicatedTotals::add);
    method("Get", &ReplicatedTotals::get);
  }

 private:
  lockstep::Result<Total> add(lockstep::Write& /*at*/, const Amount& request) {
    std::int64_t sum = 0;
    if (__builtin_add_overflow(get(request).value(), request.amount(), &sum))
      return lockstep::Error{lockstep::Code::out_of_range, "overflow"};
    totals_.put(request.name(), sum);
    return get(request);
  }

  Total get(const Amount& request) const {
    Total total;
    total.set_value(totals_.get(request.name()).value_or(0));
    return total;
  }

  lockstep::Table<std::string, std::int64_t> totals_{this, "totals"};
};

// The program's own gRPC service. No thread waits while a call is replicated.
class Frontend final : public Totals::CallbackService {
 public:
  explicit Frontend(const lockstep::Member& member) : member_(member) {}

  grpc::ServerUnaryReactor* Add(grpc::CallbackServerContext* context, const Amount* request, Total* response) override {
    return forward("Add", *context, *request, *response);
  }
  grpc::ServerUnaryReactor* Get(grpc::CallbackServerContext* context, const Amount* request, Total* response) override {
    return forward("Get", *context, *request, *response);
  }

 private:
  grpc::ServerUnaryReactor* forward(std::string_view method, grpc::CallbackServerContext& context, const Amount& request, Total& response) {
    grpc::ServerUnaryReactor* const reactor = context.DefaultReactor();
    const auto finish = [reactor, &response](lockstep::Result<Total> result) {
      if (!result) return reactor->Finish({static_cast<grpc::StatusCode>(result.error().code), result.error().message});
      response = std::move(*result);
      reactor->Finish(grpc::Status::OK);
    };
    if (const auto refusal = member_.call<Total>(method, request, {}, finish)) finish(*refusal);
    return reactor;
  }

  const lockstep::Member& member_;
};

// One insertion, because several threads print.
void print(const std::string& line) { std::cerr << line + "\n"; }

}  // namespace tally

int main(int argc, char** argv) {
  using tally::print;
  if (argc < 2) {
    print("usage: tally_server ADDRESS [SETTING=VALUE...]");
    return 2;
  }

  // The member's threads leave blocked signals blocked, so sigwait() gets them.
  sigset_t stop_signals;
  sigemptyset(&stop_signals);
  sigaddset(&stop_signals, SIGINT);
  sigaddset(&stop_signals, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &stop_signals, nullptr);

  lockstep::MemberOptions options;
  for (const std::string& setting : std::vector<std::string>(argv + 2, argv + argc)) {
    options.settings[setting.substr(0, setting.find('='))] = setting.substr(setting.find('=') + 1);
  }
  options.log = [](lockstep::LogLevel level, std::string_view line) {
    if (level >= lockstep::LogLevel::warn) print("member: " + std::string(line));
  };
  options.on_ready = [] { print("the member is ready"); };
  options.on_leadership = [](const lockstep::Leadership& now) { print(now.is_leader ? "this member leads" : "this member does not lead"); };
  std::atomic<bool> has_failed = false;
  options.on_failure = [&has_failed](const lockstep::Error& error) {
    print("the member has stopped: " + error.message);
    has_failed = true;
    ::kill(::getpid(), SIGTERM);
  };

  const lockstep::Result<lockstep::Member> member = lockstep::start<tally::ReplicatedTotals>(options);
  if (!member) {
    print("cannot start the member: " + member.error().message);
    return 1;
  }

  tally::Frontend frontend(*member);
  grpc::ServerBuilder builder;
  builder.AddListeningPort(argv[1], grpc::InsecureServerCredentials()).RegisterService(&frontend);
  const std::unique_ptr<grpc::Server> server = builder.BuildAndStart();
  if (server == nullptr) return 1;
  print("listening on " + std::string(argv[1]));

  int signal = 0;
  sigwait(&stop_signals, &signal);
  server->Shutdown();  // it waits for its open calls, so the member stops after it
  return has_failed ? 1 : 0;
}
