kvd_exe = executable('kvd', 'main.cc', proto_code.process('kv.proto'), implicit_include_directories: false, dependencies: [daemon_dep, without_lines])
executable('keyed_kvd', 'bench/keyed_main.cc', proto_code.process('kv.proto'), implicit_include_directories: false,
  dependencies: [daemon_dep, without_lines])
