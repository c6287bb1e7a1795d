wide_xxh3_objects = []
if host_machine.cpu_family() == 'x86_64'
  foreach name, instructions : {'Avx2': '-mavx2', 'Avx512': '-mavx512f'}
    # These are optimised in every build.
    wide_xxh3_objects += static_library('lockstep_xxh3_' + name.to_lower(), 'wide_xxh3.cc', dependencies: xxhash_dep,
      cpp_args: [instructions, '-DLOCKSTEP_WIDE_XXH3=kXxh3' + name, '-O2', '-fno-sanitize=all'],
      kwargs: library_settings + {'override_options': ['unity=off']}).extract_objects('wide_xxh3.cc')
  endforeach
endif

base_sources = files('assert.cc', 'byte_size.cc', 'codec.cc', 'crc32c.cc', 'format.cc', 'hash.cc', 'ids.cc', 'key_block.cc', 'key_cursor.cc', 'key_map.cc', 'key_sorter.cc', 'sorted_run.cc',
  'log_text.cc', 'mark.cc', 'pem_text.cc', 'result.cc', 'text.cc', 'url.cc', 'utf8.cc')
base_lib = static_library('lockstep_base', base_sources, objects: wide_xxh3_objects, kwargs: library_settings,
  dependencies: [xxhash_dep, absl_btree_dep])
base_dep = declare_dependency(link_with: base_lib, include_directories: root_inc)

test('base', executable('base_test', 'byte_size_test.cc', 'codec_test.cc', 'crc32c_test.cc', 'format_test.cc', 'hash_test.cc', 'ids_test.cc', 'intrusive_list_test.cc', 'key_map_test.cc', 'log_text_test.cc', 'mark_test.cc', 'number_test.cc', 'pem_text_test.cc', 'release_test.cc', 'text_test.cc', 'url_test.cc', 'utf8_test.cc', 'varint_test.cc',
  'wide_xxh3_test.cc',
  implicit_include_directories: false,
  dependencies: [base_dep, absl_btree_dep, test_dep]))
