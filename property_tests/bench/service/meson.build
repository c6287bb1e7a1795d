executable('keyed_kvd', 'keyed_main.cc', kv_code, implicit_include_directories: false, dependencies: [daemon_dep, without_lines])
executable('container_ledgerd', 'containers_main.cc', dependencies: [ledger_dep, daemon_dep, without_lines])
# callgrind.py counts instructions with it.
shared_library('slow_clock', 'slow_clock.cc')
subdir('wide')
