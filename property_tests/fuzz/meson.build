# Fuzzers. With -Dfuzzers=true (Clang with AddressSanitizer) each is a libFuzzer program and a short run of it a test of the suite
# `fuzz`; in every other build the inputs of its corpus run once, as tests of the suite `corpus`.
#
#   property_tests/fuzz/run.py build-fuzz/property_tests/fuzz/wal_fuzz property_tests/fuzz/corpus/wal --seconds 300
fuzzers = {
  # name: dependencies, how the short test runs
  'backup': [[etcd_dep, bbolt_dep, service_dep], ['--runs', '50000']],
  'redaction': [[redaction_dep], ['--runs', '200000']],
  'command': [[etcd_dep, replica_dep], ['--runs', '300000']],
  'etcd_wal': [[import_dep], ['--runs', '30000']],
  'grpc': [[rpc_dep, io_sim_dep], ['--runs', '3000']],
  'history': [[sim_etcd_dep], ['--runs', '20000']],
  'http': [[rpc_dep], ['--runs', '200000']],
  'member': [[etcd_dep, io_sim_dep], ['--runs', '1000', '--keeps-memory']],
  'peer': [[peer_dep], ['--runs', '100000']],
  'record': [[mvcc_dep], ['--runs', '300000']],
  'request': [[etcd_dep], ['--runs', '100000']],
  'token': [[etcd_dep], ['--runs', '20000']],
  'trace': [[sim_etcd_dep], ['--runs', '20000']],
  'wal': [[wal_dep, io_dep], ['--runs', '20000']],
}
if not get_option('fuzzers')
  fuzz_replay_lib = static_library('lockstep_fuzz_replay', 'replay_main.cc', implicit_include_directories: false,
    include_directories: root_inc)
endif
foreach name, about : fuzzers
  corpus = meson.current_source_dir() / 'corpus' / name
  if get_option('fuzzers')
    fuzzer = executable(name + '_fuzz', name + '_fuzz.cc', implicit_include_directories: false, include_directories: root_inc,
      link_args: '-fsanitize=fuzzer', dependencies: about[0])
    test('fuzz ' + name, python, suite: 'fuzz', timeout: 300,
      args: [files('run.py'), fuzzer, corpus] + about[1])
  else
    fuzz_replay = executable(name + '_fuzz_replay', name + '_fuzz.cc', implicit_include_directories: false, include_directories: root_inc,
      link_with: fuzz_replay_lib, dependencies: about[0])
    test('corpus ' + name, fuzz_replay, suite: 'corpus', args: corpus)
  endif
endforeach
