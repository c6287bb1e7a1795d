// core/rpc/routes.h: which handler serves a path, and what to say when none does.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "core/rpc/server.h"

namespace rpc::inline lockstep_internal {

// A route with this path gets the calls that no other route has.
inline constexpr std::string_view kAnyMethodPath = "/*/*";

struct Route {  // exactly one of them
  UnaryHandler* unary = nullptr;
  StreamHandler* stream = nullptr;
  mutable CallCounts counts = {};  // by its calls
};

class Routes {
 public:
  // Requires: `path` is `/Service/Method` and not there yet.
  void add(std::string_view path, Route route);
  const Route* find(std::string_view path) const;
  template <typename Visit>
  void each(Visit&& visit) const {
    for (const auto& [path, route] : routes_) visit(path, route);
  }
  // UNIMPLEMENTED, in the words of grpc-go. Requires: find(path) finds nothing.
  Status why_missing(std::string_view path) const;

 private:
  std::map<std::string, Route, std::less<>> routes_;
  mutable const std::pair<const std::string, Route>* recent_ = nullptr;  // most calls have the path of the previous one
};

}  // namespace rpc
