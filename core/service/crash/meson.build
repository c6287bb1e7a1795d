# The other sources of this folder are part of the service's library.
crashes_proto = custom_target('crashes_proto', input: 'crashes.proto', output: ['crashes.pb.cc', 'crashes.pb.h'],
  command: api_generate + [protoc, meson.project_source_root(), meson.project_build_root(), 'core/service/crash/crashes.proto'],
  depend_files: files('crashes.proto', '../../api/generate.py'))
