// core/etcd/standby/status.h: what a member of a standby shows of it in /metrics and /ui.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "core/etcd/request/service_context.h"
#include "core/node/metrics/metrics_text.h"

namespace etcd::inline lockstep_internal {

std::string name_of(standby::Phase phase);

// Both require: context.is_standby().
void add_standby_families(node::MetricsText& text, const ServiceContext& context);
nlohmann::json standby_json(const ServiceContext& context);

}  // namespace etcd
