#include "sim/oracles/idle_stats.h"

#include <doctest/doctest.h>

namespace sim {

TEST_CASE("error counters and held resources are extracted from the metrics") {
  const MemberStats figures = idle_stats(
      "# TYPE etcd_mvcc_put_total counter\netcd_mvcc_put_total 5\n"
      "etcd_server_slow_apply_total 3\n"
      "etcd_network_snapshot_send_success{To=\"8e9e05c52164694d\"} 2\n"
      "lockstep_client_memory_bytes{purpose=\"streams\"} 1.5e+06\n"
      "grpc_server_started_total{grpc_method=\"Watch\",grpc_service=\"etcdserverpb.Watch\",grpc_type=\"bidi_stream\"} 9\n"
      "grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Watch\",grpc_service=\"etcdserverpb.Watch\",grpc_type=\"bidi_stream\"} 2\n"
      "grpc_server_handled_total{grpc_code=\"Canceled\",grpc_method=\"Watch\",grpc_service=\"etcdserverpb.Watch\",grpc_type=\"bidi_stream\"} 6\n");
  CHECK(figures.trouble == std::map<std::string, double>{{"etcd_server_slow_apply_total", 3},
                                                         {"etcd_network_snapshot_send_success{To=\"8e9e05c52164694d\"}", 2}});
  CHECK(figures.held == std::map<std::string, double>{{"lockstep_client_memory_bytes{purpose=\"streams\"}", 1.5e6},
                                                      {"open calls of grpc_method=\"Watch\",grpc_service=\"etcdserverpb.Watch\"", 1}});
}

}  // namespace sim
