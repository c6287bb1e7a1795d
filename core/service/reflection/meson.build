reflection_proto = custom_target('reflection_proto', input: 'reflection.proto', output: ['reflection.pb.cc', 'reflection.pb.h'],
  command: api_generate + [protoc, meson.project_source_root(), meson.project_build_root(), 'core/service/reflection/reflection.proto'],
  depend_files: files('reflection.proto', '../../api/generate.py'))
reflection_messages_lib = static_library('lockstep_reflection_messages', reflection_proto, kwargs: library_settings, cpp_args: ['-w'],
  dependencies: protobuf_dep)
reflection_lib = static_library('lockstep_reflection', 'reflection.cc', 'standard_services.cc', reflection_proto[1],
  kwargs: library_settings, dependencies: service_protocol_dep)
reflection_dep = declare_dependency(link_with: [reflection_lib, reflection_messages_lib], dependencies: service_protocol_dep)
