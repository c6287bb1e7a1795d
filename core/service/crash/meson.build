# The other sources of this folder are part of the service's library.
crashes_proto = custom_target('crashes_proto', input: 'crashes.proto', output: ['crashes.pb.cc', 'crashes.pb.h'],
  command: api_generate + [protoc, meson.project_source_root(), meson.project_build_root(), 'core/service/crash/crashes.proto'],
  depend_files: files('crashes.proto', '../../api/generate.py'))
crashes_messages_lib = static_library('lockstep_crashes_messages', crashes_proto, kwargs: library_settings, cpp_args: ['-w'],
  dependencies: protobuf_dep)
crashes_messages_dep = declare_dependency(link_with: crashes_messages_lib, sources: crashes_proto[1], dependencies: protobuf_dep)
