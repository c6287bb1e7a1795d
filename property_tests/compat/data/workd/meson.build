# record.py copies this folder into the tree of a release, so this file uses only names that all releases with services define.
workd_proto = custom_target('workd_proto', input: 'work.proto', output: ['work.pb.cc', 'work.pb.h'],
  command: api_generate + [protoc, meson.current_source_dir(), '@OUTDIR@', 'work.proto'])
workd_messages = static_library('workd_messages', workd_proto, dependencies: protobuf_dep, override_options: 'optimization=0')
workd_exe = executable('workd', 'workd.cc', workd_proto[1], link_with: workd_messages, dependencies: [daemon_dep, protobuf_dep],
  override_options: 'optimization=0')
