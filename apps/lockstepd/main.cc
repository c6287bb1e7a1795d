// lockstepd: an etcd v3 server.
#include <string>
#include <vector>

#include "apps/lib/hosting/daemon/run.h"
#include "apps/lockstepd/etcd_importer.h"
#include "apps/lockstepd/program.h"

int main(int count, char** arguments) {
  const lockstepd::EtcdImporter importer;
  return hosting::run(lockstepd::program(), std::vector<std::string>(arguments + 1, arguments + count), &importer);
}
