# shopd is the service that wide.py measures, with the baselines that need C++. The tests only build it.
executable('shopd', 'main.cc', 'plain_sqlite.cc', proto_code.process('shop.proto'), implicit_include_directories: false,
  dependencies: [daemon_dep, embedded_dep, sqlite_dep, without_lines], override_options: 'unity=on')
shared_library('slow_disk', 'slow_disk.cc')
