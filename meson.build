project('lockstep', 'cpp',
  version: files('VERSION'),
  license: 'Apache-2.0',
  meson_version: '>=1.0',
  default_options: [
    'cpp_std=none',  # Debian 12's Meson has no name for C++23, so the flag is below
    'optimization=2',
    'debug=false',  # -g1 below instead
    'warning_level=3',
    'b_pie=true',
    # Two thirds of the time that a file takes go into its headers; files that are compiled together read them once
    # (docs/decisions/0007-unity-builds.md).
    'unity=on',
    'unity_size=80',
  ])

cpp = meson.get_compiler('cpp')
if not cpp.compiles(files('apps/packages/cmake/check_compiler.cc'), name: 'the compiler is new enough')
  error('Lockstep needs GCC 16, or Clang 22 with the libstdc++ of GCC 16; docs/operating/install.md says how to get them.')
endif
# With one hyphen, Meson would warn every project that includes this one.
add_project_arguments('--std=c++23', language: 'cpp')
add_project_arguments(
    '-Wconversion', '-Wshadow', '-Wswitch-enum', '-Wnon-virtual-dtor',
    # doctest and absl are system headers; ours has to be clean.
    '-fno-strict-aliasing', '-fno-omit-frame-pointer',
    # Names and lines for backtraces and profiles; the rest of the debug information costs a quarter of the build.
    '-g1',
    # Unity builds name their parts by absolute paths. Without those in assertions two checkouts compile the same, and the second one finds
    # in ccache what the first has compiled.
    '-ffile-prefix-map=' + meson.global_build_root() / '..' + '/=../',
  language: 'cpp')
if get_option('dassert')
  add_project_arguments('-DLOCKSTEP_DASSERT', '-D_GLIBCXX_ASSERTIONS', language: 'cpp')
elif meson.version().version_compare('>=1.4')
  # These versions of Meson define it in every build without NDEBUG.
  add_project_arguments('-U_GLIBCXX_ASSERTIONS', language: 'cpp')
endif
if get_option('fuzzers')
  if cpp.get_id() != 'clang' or not get_option('b_sanitize').contains('address')
    error('-Dfuzzers=true needs Clang and -Db_sanitize=address,undefined')
  endif
  # libFuzzer follows what runs; its main() is linked into the fuzzers alone.
  add_project_arguments('-fsanitize=fuzzer-no-link', language: 'cpp')
endif
# ./test makes warnings errors, but only with the compilers whose warnings we have seen.
tested_compilers = {'gcc': '16', 'clang': '22'}
if get_option('tested_werror') and cpp.version().split('.')[0] == tested_compilers.get(cpp.get_id(), '')
  add_project_arguments('-Werror', language: 'cpp')
endif
if cpp.get_id() == 'gcc'
  # GCC reports false positives in optimised standard-library code.
  add_project_arguments('-Wno-restrict', '-Wno-maybe-uninitialized', '-Wno-stringop-overflow', '-Wno-error=dangling-pointer', language: 'cpp')
else
  # The code that protoc generates expands Abseil's checks, whose _Nonnull is an extension.
  add_project_arguments('-Wno-nullability-extension', language: 'cpp')
  # Clang reports __COUNTER__ as an extension too. So doctest 2.5 names a case after its line, and the cases of one unit would clash.
  add_project_arguments('-Wno-c2y-extensions', '-DDOCTEST_COUNTER=__COUNTER__', language: 'cpp')
  # It reports the std::aligned_storage in rapidcheck's templates, although they are in system headers.
  add_project_arguments('-Wno-deprecated-declarations', language: 'cpp')
endif
# Debian's Abseil and doctest include <ciso646>, which has a #warning.
add_project_arguments('-Wno-cpp', language: 'cpp')

root_inc = include_directories('.')

# For what judges servers or reports on them, and for the process around a server, which spends almost no time in its own code.
# core/, storage/ and io/ keep the level of the build directory.
light_optimization = get_option('optimization') in ['2', '3'] ? ['optimization=1'] : []

# In another project (docs/operating/install.md) only those libraries are built that its programs link. `unity` is of the whole build there, so each
# library asks for it; and warnings of a compiler that nobody tried here are no errors.
is_subproject = meson.is_subproject() or get_option('for_cmake')
library_options = is_subproject ? ['unity=on', 'unity_size=80', 'werror=false'] : []
library_settings = {
  'include_directories': root_inc,
  'implicit_include_directories': false,
  'build_by_default': not is_subproject,
  'override_options': library_options + ['unity_size=@0@'.format(get_option('server_unity_size'))],
}
judge_settings = library_settings + {'override_options': library_options + light_optimization}
# For targets whose files are slow to compile. A change to one file should not take more than a minute.
small_units = is_subproject or get_option('unity_size') > 40 ? ['unity_size=40'] : []

# gold links in a third of the default linker's time.
if not is_subproject and cpp.get_linker_id() == 'ld.bfd'
  add_project_link_arguments(cpp.get_supported_link_arguments('-fuse-ld=gold'), language: 'cpp')
endif
# Line numbers are four fifths of a program's size. Tests and examples keep only the names of functions, unless they are built for debugging.
keeps_lines = get_option('test_lines') or get_option('debug') or get_option('b_sanitize') != 'none'
without_lines = keeps_lines ? declare_dependency() : declare_dependency(compile_args: '-g0', link_args: '-Wl,--strip-debug')

xxhash_dep = dependency('libxxhash', include_type: 'system').partial_dependency(compile_args: true)  # only its header
sqlite_dep = dependency('sqlite3', include_type: 'system')
nghttp2_dep = dependency('libnghttp2', include_type: 'system')
crypto_dep = dependency('libcrypto', include_type: 'system')
crypt_dep = dependency('libcrypt', include_type: 'system')
protobuf_dep = dependency('protobuf', include_type: 'system')
json_dep = dependency('nlohmann_json', include_type: 'system')
cxxopts_dep = dependency('cxxopts', include_type: 'system')
yaml_dep = dependency('yaml-0.1', include_type: 'system', required: not is_subproject)  # of the server's flags
absl_btree_dep = dependency('absl_btree', include_type: 'system')
absl_symbolize_dep = dependency('absl_symbolize', include_type: 'system')
absl_hash_map_dep = dependency('absl_flat_hash_map', include_type: 'system')
threads_dep = dependency('threads')
rapidcheck_dep = cpp.find_library('rapidcheck', required: not is_subproject)  # for lockstep/simulation.h, and for tests

# Unit tests stand beside the code they test; each folder with tests builds one program, `<library>_test`.
# io/sim comes before everything that may use it in a test.
if is_subproject
  test_dep = disabler()  # what depends on it is no target at all
else
  test_main_lib = static_library('lockstep_test_main', 'property_tests/test_main.cc',
    include_directories: root_inc, implicit_include_directories: false)
  # Tests are mostly doctest's and rapidcheck's templates, which take half as long again with -O1 and twice as long with -O2; what they
  # test is optimised. Where a debugger stops for a failed assertion is all that DOCTEST_CONFIG_SUPER_FAST_ASSERTS changes.
  test_dep = declare_dependency(link_with: test_main_lib, include_directories: root_inc, dependencies: [rapidcheck_dep, without_lines],
    compile_args: ['-O0', '-DDOCTEST_CONFIG_SUPER_FAST_ASSERTS'])
  python = find_program(configure_file(input: 'property_tests/support/python.in', output: 'python', configuration: {
    'root': meson.project_source_root(), 'python': find_program(get_option('python'), version: '>=3.15').full_path()}))
  simulate = find_program('property_tests/support/simulate.sh')
  needs = find_program('property_tests/support/needs.sh')
endif

# Each folder comes after those that it may include (docs/architecture.md).
subdir('core/base')
subdir('core/api')
subdir('io')
subdir('core/raft')
subdir('storage/wal')
subdir('storage/sqlite')
subdir('storage/mvcc')
subdir('storage/bbolt')
subdir('core/replica')
subdir('core/rpc')
subdir('core/peer')
subdir('core/node')
subdir('core/archive')
subdir('lockstep')
subdir('core/service')
subdir('core/etcd')
subdir('sim')
subdir('sim/node')
subdir('sim/service')
subdir('sim/etcd')
subdir('apps')
if meson.is_subproject()
  # Under these names the installed package has them too (apps/packages/meson.build).
  if yaml_dep.found()
    meson.override_dependency('lockstep-service', declare_dependency(dependencies: [public_service_dep, allocator_dep]))
    meson.override_dependency('lockstep-service-no-allocator', public_service_dep)
    if not allocator_dep.found()
      warning('Without jemalloc a service needs about a third more CPU time. Install libjemalloc-dev to use it.')
    endif
  else
    message('The dependencies lockstep-service and lockstep-simulation are not available. Install libyaml-dev to use them.')
  endif
  if not rapidcheck_dep.found()
    message('The dependency lockstep-simulation is not available. Install librapidcheck-dev to use it.')
  elif yaml_dep.found()
    meson.override_dependency('lockstep-simulation', public_simulation_dep)
  endif
  meson.override_dependency('lockstep-etcd', declare_dependency(dependencies: [etcd_dep, sim_etcd_dep, runs_dep]))
elif not is_subproject
  subdir('property_tests')
  subdir('docs/site')
  subdir('traces')  # last, because it needs the simulators
endif
