raft_deps = [base_dep]
raft_sources = files('configuration.cc', 'election.cc', 'follower.cc', 'leader.cc', 'log.cc', 'membership.cc', 'message.cc',
  'output.cc', 'progress.cc', 'quorum.cc', 'raft.cc', 'reads.cc')
raft_lib = static_library('lockstep_raft', raft_sources, kwargs: library_settings, dependencies: raft_deps)
raft_dep = declare_dependency(link_with: raft_lib, include_directories: root_inc, dependencies: raft_deps)

raft_group_lib = static_library('lockstep_raft_test_group', 'test_group.cc', 'test_group_rules.cc', implicit_include_directories: false,
  build_by_default: false, dependencies: raft_dep)
raft_group_dep = declare_dependency(link_with: raft_group_lib, dependencies: raft_dep)

test('raft', executable('raft_test', 'configuration_test.cc', 'election_test.cc', 'impossible_messages_test.cc', 'log_test.cc', 'membership_test.cc',
  'quorum_test.cc', 'raft_test.cc', 'reads_test.cc', 'replication_test.cc',
  implicit_include_directories: false,
  dependencies: [raft_group_dep, test_dep]))

if is_subproject
  subdir_done()
endif
raft_script_exe = executable('raft_script_test', 'script_test.cc', implicit_include_directories: false, dependencies: raft_group_dep)
test('raft_scripts', raft_script_exe, args: [meson.project_source_root() / 'traces/raft'])

# Twenty million steps in ./test --nightly.
raft_nemesis_exe = executable('raft_nemesis_test', 'nemesis_test.cc', implicit_include_directories: false, dependencies: raft_group_dep)
test('raft_nemesis', raft_nemesis_exe)
test('raft_nemesis_long', raft_nemesis_exe, args: ['--steps', '20000000', '--seed', '1000000'], suite: 'long', timeout: 1800)

raft_search_exe = executable('raft_search_test', 'search_test.cc', implicit_include_directories: false, dependencies: raft_group_dep)
test('raft_search', raft_search_exe, timeout: 300)
test('raft_search_long', raft_search_exe, args: '--deep', suite: 'long', timeout: 1800)
