#include "core/node/server/startup.h"

#include <utility>

#include "core/base/assert.h"
#include "core/base/text.h"
#include "core/node/group.h"
#include "core/node/ids.h"
#include "io/retrying_disk.h"
#include "storage/wal/wal.h"

namespace node::inline lockstep_internal {

void Startup::start() {
  ASSERT(queue_ == nullptr);
  is_looking_ = true;
  queue_ = world_.workers.open_queue("start");
  queue_->submit(*this);
}

bool Startup::stop(io::Completion& done) {
  if (finder_ != nullptr) finder_->stop();
  search_.reset();
  question_.reset();
  if (is_looking_) stopped_ = &done;
  return !is_looking_;
}

void Startup::run() { has_log_.emplace(read_directory()); }

// Returns whether there is a WAL.
base::Result<bool> Startup::read_directory() {
  base::Result<bool> has_log = wal::exists(world_.disk, log_);
  if (!has_log) return has_log;
  io::RetryingDisk disk(world_.disk);
  // A record without a WAL is left over from another member.
  if (base::Status removed = *has_log ? base::Status() : write_lineage(disk, {}); !removed) return base::fail(removed.error());
  const base::Result<LineageRecord> record = read_lineage(disk);
  if (!record) return base::fail(record.error());
  lineage_ = *record;
  // The replica is about to drop the other members for good, and the next start may lack the flag.
  if (*has_log && config_.force_new_cluster && !std::exchange(lineage_.is_forced, true)) {
    if (base::Status written = write_lineage(disk, lineage_); !written) return base::fail(written.error());
  }
  return has_log;
}

void Startup::finished() {
  ASSERT(has_log_.has_value());
  is_looking_ = false;
  if (stopped_ != nullptr) return stopped_->complete({});
  if (!*has_log_) return callbacks_.on_over(base::fail(has_log_->error()));
  const bool has_log = **has_log_;
  // The member might join a cluster, drop its members, and serve an empty state under that cluster's ID.
  if (!has_log && config_.force_new_cluster && config_.awaits_founding) {
    return callbacks_.on_over(base::fail(
        base::Code::invalid, "--force-new-cluster continues from a member's data, but this data directory has none; remove the flag"));
  }
  if (!has_log && finder_ == nullptr) {
    if (base::Status bootstrap = validate_bootstrap(config_); !bootstrap) return callbacks_.on_over(base::fail(bootstrap.error()));
  }
  if (base::Status checked = callbacks_.on_flags_checked(); !checked) return callbacks_.on_over(base::fail(checked.error()));
  if (has_log) {
    if (finder_ != nullptr) finder_->pass_over();
    return callbacks_.on_over(Joined());
  }
  if (finder_ == nullptr) return begin_without_log();
  FoundClusterListener& found = *this;
  finder_->find(config_, found);
}

void Startup::on_cluster_found(base::Result<FoundCluster> found) {
  if (!found) return callbacks_.on_over(base::fail(found.error()));
  config_.initial_cluster = std::move(found->members);
  config_.initial_cluster_token = std::move(found->token);
  if (base::Status bootstrap = validate_bootstrap(config_); !bootstrap) return callbacks_.on_over(base::fail(bootstrap.error()));
  begin_without_log();
}

void Startup::begin_without_log() {
  if (config_.is_joining) {
    has_asked_to_join_ = true;
    question_ = std::make_unique<JoinQuestion>(world_, config_, names_, io::call_to<&Startup::on_joined>(this));
    return question_->start();
  }
  if (is_advertised_as_listed()) return begin_new_cluster();
  if (names_ == nullptr || own_peer_urls(config_).size() != config_.initial_advertise_peer_urls.size()) return on_addresses_learnt(true);
  PeerUrls urls = own_peer_urls(config_);
  urls.insert(urls.end(), config_.initial_advertise_peer_urls.begin(), config_.initial_advertise_peer_urls.end());
  search_ = std::make_unique<AddressSearch>(world_, *names_, addresses_, io::call_to<&Startup::on_addresses_learnt>(this));
  search_->start(urls);
}

bool Startup::is_advertised_as_listed() const { return addresses_.are_same(own_peer_urls(config_), config_.initial_advertise_peer_urls); }

void Startup::on_addresses_learnt(bool is_over) {
  const bool is_same = is_advertised_as_listed();
  if (!is_same && !is_over) return;
  search_.reset();
  if (is_same) return begin_new_cluster();
  callbacks_.on_over(base::fail(
      base::Code::invalid, "--initial-cluster has other URLs for \"" + config_.name + "\" (" + base::joined(own_peer_urls(config_), ",") +
                               ") than --initial-advertise-peer-urls (" + base::joined(config_.initial_advertise_peer_urls, ",") + ")"));
}

void Startup::begin_new_cluster() {
  const InitialIds ids = initial_ids(config_);
  callbacks_.on_over(Joined{{ids.cluster, ids.self}, initial_configuration(ids)});
}

void Startup::on_joined(base::Result<Joined> joined) {
  question_.reset();
  callbacks_.on_over(std::move(joined));
}

}  // namespace node
