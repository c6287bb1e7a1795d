# The other sources of this folder are part of the service's library.
edits_proto = custom_target('edits_proto', input: 'edits.proto', output: ['edits.pb.cc', 'edits.pb.h'],
  command: api_generate + [protoc, meson.project_source_root(), meson.project_build_root(), 'core/service/evolution/edits.proto'],
  depend_files: files('edits.proto', '../../api/generate.py'))
