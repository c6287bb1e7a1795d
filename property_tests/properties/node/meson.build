# The unit tests of core/node that need an application. They use etcd's fixtures, which core/node may not include.
test('node_with_etcd', executable('node_with_etcd_test',
  'alarms_test.cc', 'client_memory_test.cc', 'cluster_test.cc', 'damage_test.cc', 'debug_pages_test.cc', 'founding_test.cc', 'old_cluster_test.cc',
  'gateway_json_test.cc', 'http_access_test.cc', 'http_pages_test.cc', 'jwt_keys_test.cc', 'level_monitor_test.cc',
  'membership_nemesis_test.cc', 'membership_test.cc', 'quota_test.cc', 'ready_endpoint_test.cc', 'register_client_test.cc',
  'slow_requests_test.cc', 'snapshot_operation_test.cc', 'starting_test.cc', 'state_check_test.cc', 'tracing_test.cc',
  'url_addresses_test.cc',
  implicit_include_directories: false, dependencies: [etcd_dep, io_sim_dep, test_dep]), timeout: 300, priority: 1)
