// lockstep/service.h: everything that a replicated service needs (docs/your-service.md).
//
// A service is a gRPC service in a .proto file, and one class:
//
//   class Counter : public lockstep::Service {
//    public:
//     Counter() : Service("example.Counter") {
//       method("Add", &Counter::add);
//       method("Get", &Counter::get);
//     }
//
//    private:
//     Total add(lockstep::Write& at, const AddRequest& request);  // goes through the log
//     Total get(const GetRequest& request) const;                 // a linearizable read
//     lockstep::Value<std::int64_t> total_{this, "total"};
//   };
//
//   int main(int argc, char** argv) { return lockstep::serve<Counter>(argc, argv); }
//
// Every member runs each write handler, and may also run one as a trial whose changes it drops. So a handler must depend only on its
// arguments and the tables, and must change nothing but the tables: no clocks, random numbers, files, threads or other member variables.
// The order of a protobuf map is random too, so iterate over sorted_map() (canonical.h).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "lockstep/canonical.h"
#include "lockstep/context.h"
#include "lockstep/definition.h"
#include "lockstep/handler.h"
#include "lockstep/result.h"
#include "lockstep/table.h"

namespace lockstep {

class Service {
 public:
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;
  virtual ~Service() = default;

 protected:
  class MethodOptions {
   public:
    explicit MethodOptions(detail::Method& method) : method_(method) {}
    // The method is new in this version. Calls fail with UNIMPLEMENTED until all members run it.
    MethodOptions& since(std::uint32_t version) {
      method_.since = version;
      return *this;
    }

   private:
    detail::Method& method_;
  };

  // `name` is that of the service in the .proto file, with its package. Data directories and backups record it.
  //
  // Raise `version` whenever a release adds a method or changes what a write handler does, and keep the old behaviour while Read::version
  // is lower. The cluster adopts a version once all members run it. After that, older builds refuse to start.
  explicit Service(std::string name, std::uint32_t version = 1) {
    definition_.name = std::move(name);
    definition_.version = version;
    detail::serialize_maps_in_order();
  }

  // Call the following functions in the constructor.

  // Implements a unary method. A handler that takes `Write&` is atomic: if it returns an error, waits or throws, nothing changes. A const
  // handler sees every write that was acknowledged before the call began. Both return the response, or Result<Response> if they may fail.
  // A write handler that may wait returns OrWait<Response>.
  template <typename Handler>
  MethodOptions method(std::string name, Handler handler) {
    if constexpr (detail::check_handler<Handler>()) {
      definition_.methods.push_back(
          detail::make_method(definition_, std::move(name), static_cast<typename detail::Signature<Handler>::Owner&>(*this), handler));
    }
    return MethodOptions(definition_.methods.back());
  }

  // Adds a gauge to /metrics. `value` returns a number, and may read this member's tables.
  template <typename Function>
  void gauge(std::string name, std::string help, Function value) {
    definition_.gauges.push_back({std::move(name), std::move(help), [value] { return static_cast<double>(value()); }});
  }

  // How long a session lasts after its last write; ten minutes by default. A client can retry a write for this long.
  void session_timeout(Duration timeout) { definition_.session_timeout = timeout; }

 private:
  friend detail::Definition& detail::definition_of(Service& service);
  detail::Definition definition_;
};

using ServiceFactory = std::function<std::unique_ptr<Service>()>;

// Runs one member as a daemon until a signal stops it, and returns the exit code. `--help` lists its flags.
int serve(int argc, char** argv, const ServiceFactory& make_service);

template <typename S>
int serve(int argc, char** argv) {
  static_assert(std::is_convertible_v<S*, Service*>, "a service must derive publicly from lockstep::Service");
  return serve(argc, argv, [] { return std::make_unique<S>(); });
}

}  // namespace lockstep
