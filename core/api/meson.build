# One generated library. Include its headers as "core/api/kv.pb.h"; our warnings stop at them.
api_protos = ['auth', 'auth_record', 'auth_types', 'checks', 'cluster', 'election', 'etcd_files', 'header', 'kv', 'lease', 'lease_record', 'level', 'upgrade', 'lock', 'log', 'maintenance',
  'membership', 'mvcc', 'standby', 'trace', 'watch']
protoc = find_program('protoc')
api_generate = [find_program('python3'), files('generate.py')]
api_generated = []
api_headers = []
foreach name : api_protos
  generated = custom_target('api_' + name,
    input: name + '.proto',
    output: [name + '.pb.cc', name + '.pb.h'],
    command: api_generate + [protoc, meson.project_source_root(), meson.project_build_root(), 'core/api/' + name + '.proto'],
    depend_files: files(name + '.proto', 'generate.py'),
    install: not is_subproject,
    install_dir: [false, get_option('includedir') / 'lockstep/core/api'])
  api_generated += generated
  api_headers += generated[1]
endforeach
api_deps = [protobuf_dep]
api_lib = static_library('lockstep_api', api_generated, kwargs: library_settings, cpp_args: ['-w'], dependencies: api_deps)
# Who depends on it waits for the headers before compiling.
api_dep = declare_dependency(link_with: api_lib, sources: api_headers, include_directories: root_inc,
  dependencies: api_deps)
