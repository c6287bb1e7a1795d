io_real_deps = [io_dep, base_dep, threads_dep, dependency('zlib', include_type: 'system'), absl_btree_dep, absl_hash_map_dep,
  dependency('libssl', include_type: 'system'), crypto_dep, cpp.find_library('resolv', required: false)]
io_real_sources = files('call_threads.cc', 'cpu_profiler.cc', 'log_backups.cc', 'log_fatal.cc', 'log_file.cc', 'log_journal.cc', 'log_line.cc', 'log_target.cc', 'log_writer.cc', 'profile_text.cc', 'symbols.cc', 'clock.cc', 'data_directory.cc', 'disk.cc', 'errors.cc', 'file.cc', 'held_directories.cc',
  'listener.cc', 'wal_thread.cc', 'loop.cc', 'file_mirror.cc', 'network.cc', 'observer.cc', 'random.cc', 'resolver.cc', 'connection_limiter.cc', 'shortage.cc', 'signals.cc',
  'socket_address.cc', 'socket_file.cc', 'space_reclaimer.cc', 'stream.cc', 'sync_fate.cc', 'thread.cc', 'turn_lengths.cc', 'whole_file.cc', 'workers.cc', 'world.cc', 'dns_query.cc',
  'tls/certificate_fields.cc', 'tls/chain.cc', 'tls/credentials.cc', 'tls/file_bytes.cc', 'tls/issue.cc', 'tls/machine_names.cc',
  'tls/name_constraints.cc', 'tls/openssl_session.cc', 'tls/pem.cc', 'tls/revocations.cc', 'tls/suites.cc', 'tls/error_text.cc',
)
io_real_lib = static_library('lockstep_io_real', io_real_sources, kwargs: library_settings, dependencies: io_real_deps)
io_real_dep = declare_dependency(link_with: io_real_lib, include_directories: root_inc, dependencies: io_real_deps)

test('io_real', executable('io_real_test', 'data_directory_test.cc', 'disk_test.cc', 'log_fatal_test.cc', 'log_test.cc', 'network_test.cc', 'observer_test.cc', 'profile_test.cc',
  'connection_limiter_test.cc', 'file_mirror_test.cc', 'space_reclaimer_test.cc', 'test_system.cc', 'turn_lengths_test.cc', 'whole_file_test.cc', 'world_test.cc',
  'tls/credentials_test.cc', 'tls/secure_network_test.cc',
  implicit_include_directories: false,
  dependencies: [io_real_dep, io_sim_dep, test_dep]))
