# The files that `meson install` installs, and the Debian packages built from them (docs/operating/install.md).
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
foreach unit : ['lockstepd.service', 'lockstep-archive.service']
  configure_file(input: unit + '.in', output: unit,
    configuration: {
      'bindir': get_option('prefix') / get_option('bindir'),
      'sysconfdir': get_option('prefix') / get_option('sysconfdir'),
    },
    install_dir: get_option('prefix') / 'lib/systemd/system')
endforeach
install_data('monitoring/alerts.yml', 'monitoring/dashboard.json', install_dir: datadir / 'lockstep')
install_data('lockstep.sysusers', rename: 'lockstep.conf', install_dir: get_option('prefix') / 'lib/sysusers.d')
install_data('lockstepd.yml', install_dir: get_option('sysconfdir') / 'lockstep')

# --- the framework ------------------------------------------------------------------------------------
subdir('framework')
framework_lib = custom_target('framework', output: 'liblockstep.a', input: framework_libs, command: merge_archives,
  install: true, install_dir: get_option('libdir'))
test('symbols', python, args: [files('symbols_test.py'), framework_lib, lockstep_exe])

# The public headers have an include directory of their own, so that a service does not see core/, io/ and sim/.
public_subdir = 'lockstep/public'
fs = import('fs')
foreach header : run_command(python, files('framework_headers.py'), meson.project_source_root(), check: true).stdout().strip().split('\n')
  install_headers('../..' / header, subdir: (header.startswith('lockstep/') ? public_subdir : 'lockstep') / fs.parent(header))
endforeach
install_headers('../../lockstep/sessions.proto', subdir: public_subdir / 'lockstep')

# In a subproject these names select libraries (see the top-level meson.build). Once installed, they differ only in their include directories,
# and in the allocator.
allocator_requires = get_option('b_sanitize') == 'none' ? ['jemalloc'] : []
foreach name, what : {
  'lockstep-service': 'the daemon and the client of replicated services',
  'lockstep-service-no-allocator': 'lockstep-service without jemalloc',
  'lockstep-simulation': 'the simulator and the property tests of replicated services',
  'lockstep-etcd': 'simulated clusters of etcd, and workloads on them',
}
  import('pkgconfig').generate(name: name, description: what, version: version_text,
    requires: (name == 'lockstep-service' ? allocator_requires : []) + framework_requires,
    subdirs: [public_subdir] + (name == 'lockstep-etcd' ? ['lockstep'] : []),
    libraries: ['-L${libdir}', '-llockstep', '-lrapidcheck', '-lresolv', '-pthread'])
endforeach

cmake_dir = get_option('libdir') / 'cmake/Lockstep'
foreach name : ['LockstepConfig.cmake', 'LockstepConfigVersion.cmake']
  configure_file(input: 'cmake' / name + '.in', output: name, install_dir: cmake_dir,
    configuration: {
      'version': version_text,
      'requires': ' '.join(framework_requires),
      'allocator': ' '.join(allocator_requires),
      'libdir': get_option('prefix') / get_option('libdir'),
      'includedir': get_option('prefix') / get_option('includedir'),
      'public_subdir': public_subdir,
    })
endforeach
install_data('cmake/LockstepProto.cmake', 'cmake/LockstepTargets.cmake', 'cmake/LockstepCompiler.cmake', 'cmake/check_compiler.cc',
  install_dir: cmake_dir)

test('public_headers', python, args: [files('public_headers_test.py'), cpp.cmd_array()], suite: 'tree')

# --- packages -----------------------------------------------------------------------------------------
relink = [python, files('relink.py')]
subdir('static')
subdir('debian')
installed_targets = [lockstepd_exe, lockstep_exe, framework_lib, generated_help]
packaged_targets = installed_targets + static_programs + debian_programs
# Tests discard their packages, and strong compression would take longer than the rest of making them.
quick_packages = {'DPKG_DEB_COMPRESSOR_LEVEL': '0'}
packages = run_target('packages',
  command: [python, files('make_packages.py'), meson.project_build_root(), version_text],
  depends: packaged_targets)
test('packages', python, suite: 'promise', timeout: 1200, priority: 1, depends: packaged_targets, env: quick_packages,
  args: [files('packages_test.py'), meson.project_build_root(), version_text])
test('commit', python, suite: 'tree', args: files('commit_test.py'))
test('distribution', python, suite: 'promise', timeout: 300, args: [files('distribution_test.py'), lockstepd_exe, lockstep_exe])
test('static', python, suite: 'promise', timeout: 300, args: [files('static/static_test.py'), static_programs])
test('cmake_source', python, suite: 'promise', timeout: 300, args: files('cmake/source_build_test.py'))

# A user's project on the installed framework.
test('own_project', python, suite: 'promise', timeout: 600, depends: installed_targets,
  args: [files('own_project_test.py'), meson.project_build_root(), get_option('prefix')])

# --- the container image ------------------------------------------------------------------------------
image_arguments = [meson.project_build_root(), host_machine.cpu_family(), meson.get_external_property('sys_root', '/'),
  find_program('strip').full_path()]
run_target('image-root', command: [python, files('make_image.py'), 'root', image_arguments], depends: [lockstepd_exe, lockstep_exe])
run_target('image', command: [python, files('make_image.py'), 'archive', image_arguments], depends: [lockstepd_exe, lockstep_exe])
test('image', python, suite: 'long', timeout: 600, depends: [lockstepd_exe, lockstep_exe], args: [files('image_test.py'), image_arguments])
test('new_image', python, suite: 'long', timeout: 1800, is_parallel: false, depends: packaged_targets,
  args: [files('new_image_test.py'), meson.project_build_root(), version_text])

# Builds a fresh clone, and third-party projects that build it from source.
test('source', python, suite: 'long', timeout: 7200, is_parallel: false, args: [files('source_test.py'), meson.project_source_root(), lockstep_exe])

# ./run and ./test on other systems, each in a root file system of its own.
foreach name, case : {'debian_12': 'Debian12', 'debian_13': 'Debian13', 'without_root': 'WithoutRoot'}
  test(name, python, suite: 'long', timeout: 7200, is_parallel: false, args: [files('systems_test.py'), case])
endforeach
test('packages_on_debian_13', python, suite: 'long', timeout: 600, is_parallel: false, depends: packaged_targets, env: quick_packages,
  args: [files('other_release_test.py'), meson.project_build_root(), version_text])
