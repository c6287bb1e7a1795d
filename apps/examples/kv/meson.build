kv_code = proto_code.process('kv.proto')
kvd_exe = executable('kvd', 'main.cc', kv_code, implicit_include_directories: false, dependencies: [daemon_dep, without_lines])
