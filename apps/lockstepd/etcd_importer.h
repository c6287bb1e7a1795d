// apps/lockstepd/etcd_importer.h: runs the import of etcd's data directory (core/etcd/import/import.h) on this machine.
//
// The import has a world of its own, which ends before the member's begins. So the flight recorder starts on the imported files.
#pragma once

#include <string>

#include "apps/lib/hosting/directory/importer.h"
#include "apps/lockstepd/program.h"

namespace lockstepd {

class EtcdImporter final : public Importer {
 public:
  bool is_needed(const ProcessOptions& options) const override;
  base::Result<std::string> describe(const Settings& settings, const Host& host) const override;
  base::Result<int> run(const Settings& settings, const Host& host, const LogOptions& log) const override;
};

}  // namespace lockstepd
