# The public API of a service. core/service implements it, and apps/lib/hosting/daemon has serve() and the client.
sessions_proto = custom_target('sessions_proto', input: 'sessions.proto', output: ['sessions.pb.cc', 'sessions.pb.h'],
  command: api_generate + [protoc, meson.project_source_root(), meson.project_build_root(), 'lockstep/sessions.proto'],
  depend_files: files('sessions.proto', '../core/api/generate.py'))
sessions_lib = static_library('lockstep_sessions', sessions_proto, kwargs: library_settings, cpp_args: ['-w'], dependencies: protobuf_dep)
# The tables and their engine call each other, so they are one library.
engine_sources = files('../core/service/engine/cursor.cc', '../core/service/engine/fill.cc', '../core/service/engine/index.cc',
  '../core/service/engine/migration.cc')
public_lib = static_library('lockstep_public', 'authentication.cc', 'canonical.cc', 'encoding.cc', 'field_order.cc', 'metrics.cc', 'outbox.cc',
  'scan.cc', 'service.cc', 'table.cc', 'text.cc', engine_sources,
  kwargs: library_settings, dependencies: [protobuf_dep, base_dep])
public_dep = declare_dependency(link_with: [public_lib, sessions_lib], sources: sessions_proto[1], include_directories: root_inc,
  dependencies: protobuf_dep)

# proto_code.process('NAME.proto') generates a service's messages, which its sources include as "NAME.pb.h".
proto_code = generator(api_generate[0], output: ['@BASENAME@.pb.cc', '@BASENAME@.pb.h'],
  arguments: [meson.project_source_root() / 'core/api/generate.py', protoc.full_path(), '@CURRENT_SOURCE_DIR@', '@BUILD_DIR@', '@PLAINNAME@'])
