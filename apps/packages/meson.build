# What `meson install` puts where Debian expects it, and Debian's packages of that (docs/operating/install.md).
python = find_program('/usr/bin/python3', 'python3')  # Debian's has the packages that the test needs
datadir = get_option('datadir')
version_text = meson.project_version()

# --- the server and the tool --------------------------------------------------------------------------
foreach program : [[lockstepd_exe, 'lockstepd', '8'], [lockstep_exe, 'lockstep', '1']]
  page = program[1] + '.' + program[2]
  custom_target(page,
    input: [page + '.in'],
    output: page,
    command: [python, files('manual_page.py'), program[0], version_text, '@INPUT@', '@OUTPUT@'],
    depend_files: files('manual_page.py'),
    install: true,
    install_dir: get_option('mandir') / 'man' + program[2])
  install_data('completion/' + program[1], install_dir: datadir / 'bash-completion/completions')
endforeach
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
    rpc_lib, peer_proto_lib, peer_lib, plain_server_lib, etcd_lib, sim_lib, sim_etcd_lib, progress_lib, runs_lib],
  install: true)
fs = import('fs')
foreach header : run_command(python, files('framework_headers.py'), meson.project_source_root(), check: true).stdout().strip().split('\n')
  install_headers('../..' / header, subdir: 'lockstep' / fs.parent(header))
endforeach
import('pkgconfig').generate(
  name: 'lockstep',
  description: 'a framework for replicated state machines, and its simulator',
  version: version_text,
  subdirs: 'lockstep',
  libraries: ['-L${libdir}', '-llockstep', '-lresolv', '-pthread'],
  requires: ['sqlite3', 'libnghttp2', 'libssl', 'libcrypto', 'libcrypt', 'libxxhash', 'zlib', 'protobuf', 'yaml-0.1', 'absl_btree', 'absl_flat_hash_map'])
# As a subproject each name brings less to compile (the top's meson.build). This library has it all.
foreach name, what : {'lockstep-sim': 'the simulator of replicated state machines', 'lockstep-etcd': 'simulated clusters of etcd, and workloads on them'}
  import('pkgconfig').generate(name: name, description: what, version: version_text, requires: ['lockstep'])
endforeach

# --- packages -----------------------------------------------------------------------------------------
packages = run_target('packages',
  command: [python, files('make_packages.py'), meson.project_build_root(), version_text],
  depends: [lockstepd_exe, lockstep_exe, framework_lib])
test('packages', python, suite: 'long', timeout: 600, depends: [lockstepd_exe, lockstep_exe, framework_lib],
  args: [files('packages_test.py'), meson.project_build_root(), version_text])

# The source alone: a clone of it, and somebody else's project.
test('source', python, suite: 'long', timeout: 2400, is_parallel: false, args: [files('source_test.py'), meson.project_source_root()])
