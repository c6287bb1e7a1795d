# Include its header as "core/peer/peer.pb.h"; our warnings stop at it.
peer_generated = custom_target('peer_proto',
  input: 'peer.proto',
  output: ['peer.pb.cc', 'peer.pb.h'],
  command: api_generate + [protoc, meson.project_source_root(), meson.project_build_root(), 'core/peer/peer.proto'],
  depend_files: files('peer.proto', '../api/generate.py'))

peer_deps = [replica_dep, rpc_dep]
peer_sources = files('acceptor.cc', 'bootstrap.cc', 'bootstrap_check.cc', 'dial.cc', 'hello.cc', 'incoming.cc', 'lineage_guard.cc', 'member.cc', 'message_codec.cc', 'message_receiver.cc',
  'network.cc', 'outgoing.cc', 'packet.cc', 'peer_question.cc', 'reachability.cc', 'reverse_dialer.cc', 'reverse_pool.cc', 'sealed.cc',
  'seen_peers.cc', 'snapshot_receiver.cc', 'snapshot_sender.cc', 'transport.cc', 'tunnel.cc')
peer_lib = static_library('lockstep_peer', peer_sources, peer_generated, kwargs: library_settings, dependencies: peer_deps + [protobuf_dep])
peer_dep = declare_dependency(link_with: peer_lib, include_directories: root_inc, dependencies: peer_deps)

test('peer', executable('peer_test', 'acceptor_test.cc', 'bootstrap_test.cc', 'hello_test.cc', 'member_test.cc', 'message_codec_test.cc', 'mixed_versions_test.cc', 'packet_test.cc',
  'reverse_test.cc', 'sealed_test.cc', 'snapshot_faults_test.cc', 'snapshot_receiver_test.cc', 'snapshot_test.cc',
  'transport_test.cc', 'tunnel_test.cc', peer_generated[1],
  implicit_include_directories: false, dependencies: [file_machine_dep, peer_dep, protobuf_dep, io_sim_dep, test_dep]), timeout: 120)
