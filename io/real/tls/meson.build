ssl_dep = dependency('libssl', include_type: 'system')
tls_deps = [io_real_dep, io_tls_dep, ssl_dep, crypto_dep]
tls_lib = static_library('lockstep_tls', 'certificate_fields.cc', 'chain.cc', 'credentials.cc', 'file_bytes.cc', 'issue.cc', 'machine_names.cc',
  'name_constraints.cc', 'openssl_session.cc', 'pem.cc', 'revocations.cc', 'suites.cc', 'error_text.cc', kwargs: library_settings, dependencies: tls_deps)
tls_dep = declare_dependency(link_with: tls_lib, include_directories: root_inc, dependencies: tls_deps)

test('tls', executable('tls_test', 'credentials_test.cc', 'secure_network_test.cc', implicit_include_directories: false,
  dependencies: [tls_dep, io_sim_dep, test_dep]))
