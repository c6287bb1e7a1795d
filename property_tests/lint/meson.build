test('patches', python, args: [files('patches_test.py'), meson.project_source_root()], suite: 'tree')

test('tidy_samples', python, args: files('tidy_test.py'), suite: 'tree')
test('tidy_words', python, args: files('words_test.py'), suite: 'tree')
test('manual', python, args: [files('manual_test.py'), meson.project_source_root()], suite: 'tree')
test('tidy_citations', python, args: files('citations_test.py'), suite: 'tree')
# Where files are compiled one by one, also compiles every header alone, with the flags in this build directory.
tidy_build = get_option('unity') == 'off' ? [meson.project_build_root()] : []
test('tidy', python, args: [files('tidy.py'), meson.project_source_root()] + tidy_build, suite: 'tree', timeout: 900)

# Files that came after these checks keep them.
test('lint_samples', python, args: files('lint_test.py'), suite: 'tree', timeout: 200)
test('lint', python, args: [files('lint.py'), meson.project_source_root()], suite: 'tree', timeout: 200)
# Clang reads everything that they include, which takes a while.
test('clang_tidy_samples', python, args: files('clang_tidy_test.py'), suite: 'clang_tidy', timeout: 200)
clang_tidy = [files('lint.py'), '--clang-tidy', meson.project_build_root(), meson.project_source_root()]
test('clang_tidy', python, args: clang_tidy + ['--changed'], suite: 'clang_tidy', timeout: 1800, is_parallel: false)
test('clang_tidy_all', python, args: clang_tidy, suite: 'long', timeout: 1800, is_parallel: false)
