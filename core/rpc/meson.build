zlib_dep = dependency('zlib', include_type: 'system')
rpc_deps = [io_dep, base_dep, nghttp2_dep, zlib_dep, dependency('absl_strings', include_type: 'system')]
rpc_sources = files('base64.cc', 'call.cc', 'client.cc', 'client_callbacks.cc', 'client_connection.cc', 'connection.cc',
  'gzip.cc', 'h2.cc', 'health.cc', 'http.cc', 'http1_answer.cc', 'http1_parser.cc', 'http1_session.cc', 'http2_exchange.cc', 'http2_request.cc',
  'response_headers.cc', 'http_syntax.cc', 'message_reader.cc', 'metadata.cc', 'open_call.cc', 'overheard.cc', 'compression.cc', 'http_router.cc', 'ping_policy.cc', 'protocol.cc', 'routes.cc',
  'send_queue.cc', 'server.cc', 'server_callbacks.cc', 'status.cc', 'status_wire.cc', 'timeout.cc', 'unfinished.cc', 'unread.cc',
  'web_socket.cc')
rpc_lib = static_library('lockstep_rpc', rpc_sources, kwargs: library_settings, dependencies: rpc_deps)
rpc_dep = declare_dependency(link_with: rpc_lib, include_directories: root_inc, dependencies: rpc_deps)

test('rpc', executable('rpc_test', 'client_test.cc', 'encoding_test.cc', 'gzip_test.cc', 'http1_parser_test.cc', 'http1_server_test.cc', 'http2_server_test.cc',
  'keepalive_test.cc', 'message_reader_test.cc', 'overheard_test.cc', 'ping_policy_test.cc', 'robustness_test.cc',
  'http_memory_test.cc', 'memory_test.cc', 'server_test.cc', 'successor_test.cc', 'unfinished_test.cc', 'web_socket_test.cc', 'wire_forms_test.cc',
  implicit_include_directories: false,
  dependencies: [rpc_dep, io_sim_dep, test_dep]), timeout: 120)
