# The programs of 1778173 and a10446b, built as the manual of a10446b describes. 1778173 had no package.
project('released', 'cpp', default_options: ['cpp_std=c++20', 'optimization=0', 'debug=false', 'unity=on'])
add_project_arguments('-DBANK_BUILD="1"', '-DSEATS_BUILD="1"', '-DWORKLOAD_BUILD="1"', language: 'cpp')

lockstep = dependency('lockstep')
sim = dependency('lockstep-sim')
etcd = dependency('lockstep-etcd')

bank = 'apps/examples/bank'
bank_lib = static_library('bank', bank / 'bank.cc', bank / 'client.cc', dependencies: lockstep)
oracle_lib = static_library('oracle', bank / 'oracle.cc', bank / 'scenario.cc', link_with: bank_lib, dependencies: sim)
test_main = static_library('test_main', 'property_tests/test_main.cc')
executable('bankd', bank / 'main.cc', link_with: bank_lib, dependencies: lockstep)
executable('bank', bank / 'client_main.cc', link_with: bank_lib, dependencies: lockstep)
executable('bank_sim', bank / 'sim_main.cc', link_with: oracle_lib, dependencies: sim)
executable('bank_test', bank / 'bank_test.cc', link_with: [bank_lib, test_main], dependencies: sim)
executable('oracle_test', bank / 'oracle_test.cc', link_with: [oracle_lib, test_main], dependencies: sim)

executable('seatsd', 'apps/examples/seats/seatsd.cc', dependencies: lockstep)
executable('seats_sim', 'apps/examples/seats/seats_sim.cc', dependencies: sim)

foreach name : ['queue_sim', 'lock_sim', 'tickets_sim']
  executable(name, 'apps/examples/workloads' / name + '.cc', dependencies: etcd)
endforeach
executable('names_sim', 'names_sim.cc', dependencies: etcd)
executable('tokens_test', 'two_keys_test.cc', 'errors_test.cc', link_with: test_main, dependencies: etcd)
