reflection_proto = custom_target('reflection_proto', input: 'reflection.proto', output: ['reflection.pb.cc', 'reflection.pb.h'],
  command: api_generate + [protoc, meson.project_source_root(), meson.project_build_root(), 'core/service/reflection/reflection.proto'],
  depend_files: files('reflection.proto', '../../api/generate.py'))
