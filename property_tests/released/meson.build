# The examples as they stood, compiled and linked with the tree as it is (README.md). The test builds them: whether that can be done is what it is
# about, and nobody else has to wait. So it is given paths, since meson builds by default whatever program a test names.
released_at = '1778173'
released_examples = released_at / 'apps/examples'
# "apps/examples/bank/bank.h" is the one of that time: its root comes before the tree's.
released_args = {
  'include_directories': [include_directories(released_at), root_inc],
  'implicit_include_directories': false,
  'build_by_default': false,
  'override_options': ['optimization=0'],
  'cpp_args': ['-DBANK_BUILD="' + build_text + '"', '-DSEATS_BUILD="' + build_text + '"', '-DWORKLOAD_BUILD="' + build_text + '"'],
}

released_bank_lib = static_library('bank', released_examples / 'bank/bank.cc', released_examples / 'bank/client.cc',
  dependencies: peer_dep, kwargs: released_args)
released_bank_dep = declare_dependency(link_with: released_bank_lib, dependencies: peer_dep)
released_judge_lib = static_library('bank_judge', released_examples / 'bank/oracle.cc', released_examples / 'bank/scenario.cc',
  dependencies: [released_bank_dep, runs_dep], kwargs: released_args)
released_judge_dep = declare_dependency(link_with: released_judge_lib, dependencies: [released_bank_dep, runs_dep])

released_programs = []
released_paths = []
foreach name, program : {
  'bankd': [released_examples / 'bank/main.cc', [released_bank_dep, io_real_dep]],
  'bank': [released_examples / 'bank/client_main.cc', [released_bank_dep, io_real_dep]],
  'bank_sim': [released_examples / 'bank/sim_main.cc', [released_judge_dep]],
  'bank_test': [released_examples / 'bank/bank_test.cc', [released_bank_dep, io_sim_dep, test_dep]],
  'bank_oracle_test': [released_examples / 'bank/oracle_test.cc', [released_judge_dep, test_dep]],
  'seatsd': [released_examples / 'seats/seatsd.cc', [peer_dep, io_real_dep]],
  'seats_sim': [released_examples / 'seats/seats_sim.cc', [runs_dep]],
  'queue_sim': [released_examples / 'workloads/queue_sim.cc', [sim_etcd_dep, runs_dep]],
  'lock_sim': [released_examples / 'workloads/lock_sim.cc', [sim_etcd_dep, runs_dep]],
  'tickets_sim': [released_examples / 'workloads/tickets_sim.cc', [sim_etcd_dep, runs_dep]],
  'names_sim': ['names_sim.cc', [sim_etcd_dep, runs_dep, peer_dep]],
}
  exe = executable(name, program[0], dependencies: program[1], kwargs: released_args)
  released_programs += exe
  released_paths += exe.full_path()
endforeach

# The third release: its other examples with the flags above, and its services with only what a user's project gets.
released_examples = 'bbeee1ff/apps/examples'
released_args += {'include_directories': include_directories('bbeee1ff')}
released_messages = {}
foreach folder, proto : {'bank': 'bank.proto', 'queue': 'jobs.proto', 'kv': 'kv.proto'}
  messages = custom_target('third_' + folder + '_proto', input: released_examples / folder / proto, output: ['@BASENAME@.pb.cc', '@BASENAME@.pb.h'],
    command: api_generate + [protoc, meson.current_source_dir() / released_examples / folder, '@OUTDIR@', proto])
  messages_lib = static_library('third_' + folder, messages, dependencies: protobuf_dep, kwargs: released_args)
  released_messages += {folder: declare_dependency(link_whole: messages_lib, sources: messages[1], include_directories: '.')}
endforeach
foreach name, program : {
  'bankd': [['bank/main.cc', 'bank/bank.cc'], [released_messages['bank'], public_service_dep]],
  'bank': [['bank/client_main.cc'], [released_messages['bank'], public_service_dep]],
  'bank_sim': [['bank/sim_main.cc', 'bank/bank.cc'], [released_messages['bank'], public_simulation_dep]],
  'queued': [['queue/main.cc'], [released_messages['queue'], public_service_dep]],
  'queue': [['queue/client_main.cc'], [released_messages['queue'], public_service_dep]],
  'jobs_sim': [['queue/sim_main.cc'], [released_messages['queue'], public_simulation_dep]],
  'queue_test': [['queue/queue_test.cc'], [released_messages['queue'], public_simulation_dep, test_dep]],
  'kvd': [['kv/main.cc'], [released_messages['kv'], public_service_dep]],
  'seats_sim': [['seats/seats_sim.cc'], [runs_dep]],
  'queue_sim': [['workloads/queue_sim.cc'], [sim_etcd_dep, runs_dep]],
  'lock_sim': [['workloads/lock_sim.cc'], [sim_etcd_dep, runs_dep]],
  'tickets_sim': [['workloads/tickets_sim.cc'], [sim_etcd_dep, runs_dep]],
}
  sources = []
  foreach source : program[0]
    sources += released_examples / source
  endforeach
  exe = executable('third_' + name, sources, dependencies: program[1], kwargs: released_args)
  released_programs += exe
  released_paths += exe.full_path()
endforeach
alias_target('released', released_programs)

test('released_data', python, suite: 'process', timeout: 300,
  args: [files('data_test.py'), meson.project_source_root() / 'traces/released', lockstepd_exe, lockstep_exe, queued_exe])

test('released', python, suite: 'promise', timeout: 1800, is_parallel: false,
  args: [files('released_test.py'), find_program('ninja', 'ninja-build').full_path(), meson.project_build_root(), released_paths])
