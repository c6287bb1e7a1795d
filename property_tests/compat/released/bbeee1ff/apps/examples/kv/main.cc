// kvd: one member of a key-value service, for the benchmarks in bench/.
#include <optional>
#include <string>
#include <utility>

#include <lockstep/service.h>

#include "kv.pb.h"

namespace kv {

class Store : public lockstep::Service {
 public:
  Store() : Service("kv.Store") {
    method("Put", &Store::put);
    method("Get", &Store::get);
  }

 private:
  PutResponse put(lockstep::Write& /*at*/, const PutRequest& request) {
    values_.put(request.key(), request.value());
    return {};
  }

  lockstep::Result<GetResponse> get(const GetRequest& request) const {
    std::optional<std::string> value = values_.get(request.key());
    if (!value) return lockstep::Error{lockstep::Code::not_found, "there is no such key"};
    GetResponse response;
    response.set_value(std::move(*value));
    return response;
  }

  lockstep::Table<std::string, std::string> values_{this, "values"};
};

}  // namespace kv

int main(int argc, char** argv) { return lockstep::serve<kv::Store>(argc, argv); }
