# Fuzzers. With -Dfuzzers=true (Clang with AddressSanitizer) each is a libFuzzer program and a short run of it a test of the suite
# `fuzz`; in every other build the inputs of its corpus run once, as tests of the suite `corpus`.
#
#   property_tests/fuzz/run.py build-fuzz/property_tests/fuzz/wal_fuzz property_tests/fuzz/corpus/wal --seconds 300
fuzzers = {
  # name: dependencies, how the short test runs
  'backup': [[etcd_dep, bbolt_dep, service_dep], ['--runs', '50000']],
  'redaction': [[etcd_dep], ['--runs', '200000']],
  'command': [[etcd_dep, replica_dep], ['--runs', '300000']],
  'etcd_wal': [[etcd_dep], ['--runs', '30000']],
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
  # One program has all targets, each under a name of its own.
  fuzz_includes = ''
  fuzz_entries = ''
  foreach name, about : fuzzers
    fuzz_includes += '#define LLVMFuzzerTestOneInput fuzz_@0@\n#include "property_tests/fuzz/@0@_fuzz.cc"\n#undef LLVMFuzzerTestOneInput\n'.format(name)
    fuzz_entries += '{"@0@", fuzz_@0@}, '.format(name)
  endforeach
  fuzz_targets = configure_file(input: 'targets.cc.in', output: 'targets.cc', configuration: {'includes': fuzz_includes, 'entries': fuzz_entries})
  fuzz_replay = executable('fuzz_replay', 'replay_main.cc', fuzz_targets, implicit_include_directories: false,
    dependencies: [sim_etcd_dep, service_dep, without_lines], override_options: light_optimization)
endif
foreach name, about : fuzzers
  corpus = meson.current_source_dir() / 'corpus' / name
  if get_option('fuzzers')
    fuzzer = executable(name + '_fuzz', name + '_fuzz.cc', implicit_include_directories: false, include_directories: root_inc,
      link_args: '-fsanitize=fuzzer', dependencies: about[0])
    test('fuzz ' + name, python, suite: 'fuzz', timeout: 300,
      args: [files('run.py'), fuzzer, corpus] + about[1])
  else
    test('corpus ' + name, fuzz_replay, suite: 'corpus', args: [name, corpus])
  endif
endforeach
