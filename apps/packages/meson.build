# The files that `meson install` installs, and the Debian packages built from them (docs/operating/install.md).
python = find_program('/usr/bin/python3', 'python3')  # Debian's Python has the modules that the tests need
datadir = get_option('datadir')
version_text = meson.project_version()

# --- the server and the tool --------------------------------------------------------------------------
from_help = files('from_help.py')
generated_help = []
foreach program : [[lockstepd_exe, 'lockstepd', '8'], [lockstep_exe, 'lockstep', '1']]
  page = program[1] + '.' + program[2]
  generated_help += custom_target(page,
    input: [page + '.in'],
    output: page,
    command: [python, from_help, program[0], 'man', version_text, '@INPUT@', '@OUTPUT@'],
    depend_files: from_help,
    install: true,
    install_dir: get_option('mandir') / 'man' + program[2])
  generated_help += custom_target(program[1] + '_completion',
    output: program[1],
    command: [python, from_help, program[0], 'completion', '@OUTPUT@'],
    depend_files: from_help,
    install: true,
    install_dir: datadir / 'bash-completion/completions')
endforeach
run_target('cli-reference', command: [python, from_help, lockstep_exe, 'reference', meson.project_source_root() / 'docs/reference/cli.md'])
test('help', python, args: [files('from_help_test.py'), lockstep_exe, lockstepd_exe])
configure_file(input: 'lockstepd.service.in', output: 'lockstepd.service',
  configuration: {
    'bindir': get_option('prefix') / get_option('bindir'),
    'sysconfdir': get_option('prefix') / get_option('sysconfdir'),
  },
  install_dir: get_option('prefix') / 'lib/systemd/system')
install_data('monitoring/alerts.yml', 'monitoring/dashboard.json', install_dir: datadir / 'lockstep')
install_data('lockstep.sysusers', rename: 'lockstep.conf', install_dir: get_option('prefix') / 'lib/sysusers.d')
install_data('lockstepd.yml', install_dir: get_option('sysconfdir') / 'lockstep')

# --- the framework ------------------------------------------------------------------------------------
framework_lib = static_library('lockstep',
  link_whole: [base_lib, api_lib, io_lib, io_tls_lib, io_real_lib, tls_lib, io_sim_lib, io_recording_lib, redaction_lib, raft_lib, wal_lib, sqlite_backend_lib, mvcc_lib, bbolt_lib, replica_lib,
    rpc_lib, peer_proto_lib, peer_lib, plain_server_lib, node_lib, etcd_lib, sim_lib, sim_node_lib, sim_etcd_lib, cli_lib, runs_lib,
    sessions_lib, public_lib, service_lib, flight_files_lib, flight_lib, settings_lib, shell_lib, playback_lib, serve_lib,
    service_protocol_lib, reflection_messages_lib, reflection_lib, service_client_lib, endpoint_lib, client_lib, sim_service_lib],
  install: true)
fs = import('fs')
foreach header : run_command(python, files('framework_headers.py'), meson.project_source_root(), check: true).stdout().strip().split('\n')
  install_headers('../..' / header, subdir: 'lockstep' / fs.parent(header))
endforeach
install_headers('../../lockstep/sessions.proto', subdir: 'lockstep/lockstep')
import('pkgconfig').generate(
  name: 'lockstep',
  description: 'a framework for replicated state machines, and its simulator',
  version: version_text,
  subdirs: 'lockstep',
  libraries: ['-L${libdir}', '-llockstep', '-lresolv', '-pthread'],
  requires: ['sqlite3', 'libnghttp2', 'libssl', 'libcrypto', 'libcrypt', 'libxxhash', 'zlib', 'protobuf', 'yaml-0.1', 'absl_btree', 'absl_flat_hash_map'])
# In a subproject these names select fewer libraries (see the top-level meson.build). Once installed, they are aliases of the full library.
foreach name, what : {'lockstep-service': 'the daemon and the client of replicated services', 'lockstep-sim': 'the simulator of replicated state machines',
    'lockstep-etcd': 'simulated clusters of etcd, and workloads on them'}
  import('pkgconfig').generate(name: name, description: what, version: version_text, requires: ['lockstep'])
endforeach

# --- packages -----------------------------------------------------------------------------------------
packages = run_target('packages',
  command: [python, files('make_packages.py'), meson.project_build_root(), version_text],
  depends: [lockstepd_exe, lockstep_exe, framework_lib, generated_help])
test('packages', python, suite: 'long', timeout: 600, depends: [lockstepd_exe, lockstep_exe, framework_lib, generated_help],
  args: [files('packages_test.py'), meson.project_build_root(), version_text])

# Builds a fresh clone, and a third-party project that uses it as a subproject.
test('source', python, suite: 'long', timeout: 2400, is_parallel: false, args: [files('source_test.py'), meson.project_source_root()])
