// One member of the service in catalog.proto. It is compiled once for each release of that file, with the same handlers.
#include <lockstep/service.h>

#include <chrono>
#include <string>

#include "catalog.pb.h"

namespace catalog {
namespace {

class CatalogService : public lockstep::Service {
 public:
  CatalogService() : Service("catalog.Catalog") {
    method("Put", &CatalogService::put);
    method("Get", &CatalogService::get);
    gauge("catalog_pending", "Items whose timer has not fired.", [this] { return pending_.size(); });
  }

 private:
  Item put(lockstep::Write& at, const Item& request) {
    Item item = request;
    item.set_revision(at.index);
    for (const auto& [name, value] : lockstep::sorted_map(request.labels())) item.mutable_label_names()->append(name);
    *item.add_packed() = lockstep::pack_any(request);
    // Both releases know all fields of this message, so protobuf's own function is safe too.
    Labels labels;
    *labels.mutable_labels() = request.labels();
    static_cast<void>(item.add_packed()->PackFrom(labels));
    items_.put(item.name(), item);
    pending_.set(lockstep::canonical_bytes(request), at.now + std::chrono::milliseconds(10));
    return item;
  }

  Item get(const Item& request) const { return items_.get(request.name()).value_or(Item()); }

  // Reads a row and stores it again.
  void touch(lockstep::Write& /*at*/, const std::string& request_bytes) {
    Item request;
    if (request.ParseFromString(request_bytes)) items_.put(request.name(), get(request));
  }

  lockstep::Table<std::string, Item> items_{this, "items"};
  lockstep::Timers<std::string> pending_{this, "pending", &CatalogService::touch};
};

}  // namespace
}  // namespace catalog

int main(int argc, char** argv) { return lockstep::serve<catalog::CatalogService>(argc, argv); }
