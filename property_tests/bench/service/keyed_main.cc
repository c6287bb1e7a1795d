// keyed_kvd: the write of kvd with idempotency keys. They expire soon, so that a short benchmark also pays for erasing them.
#include <chrono>
#include <string>

#include <lockstep/service.h>

#include "kv.pb.h"

namespace kv {

class KeyedStore : public lockstep::Service {
 public:
  KeyedStore() : Service("kv.Store") {
    idempotency_keys(lockstep::since(1), {.lifetime = std::chrono::seconds(10)});
    method("Put", &KeyedStore::put);
  }

 private:
  PutResponse put(lockstep::Write& /*at*/, const PutRequest& request) {
    values_.put(request.key(), request.value());
    return {};
  }

  lockstep::Table<std::string, std::string> values_{this, "values"};
};

}  // namespace kv

int main(int argc, char** argv) { return lockstep::serve<kv::KeyedStore>(argc, argv); }
