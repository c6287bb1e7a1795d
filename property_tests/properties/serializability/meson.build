# The checker of recorded histories against an exhaustive search.
serializability_search_exe = executable('serializability_search', 'generate.cc', 'main.cc', 'search.cc', 'tiny.cc', 'wire.cc',
  implicit_include_directories: false, dependencies: [sim_etcd_dep, without_lines])
test('serializability_search', serializability_search_exe, args: ['20000'])
test('serializability_search_million', serializability_search_exe, args: ['1000000', '1000001'], suite: 'long', timeout: 1800)
