counterd_exe = executable('counterd', 'main.cc', proto_code.process('counter.proto'), implicit_include_directories: false,
  dependencies: [daemon_dep, without_lines], override_options: light_optimization)
