# The daemon of a service with every kind of table, and the tests of its `dump` and its /ui.
kindsd_exe = executable('kindsd', 'kindsd.cc', dependencies: [kinds_dep, daemon_dep, without_lines], override_options: 'optimization=0')
test('dump', python, args: [files('dump_test.py'), kindsd_exe, queued_exe, lockstep_exe, lockstepd_exe], suite: 'process', timeout: 120)
test('service_ui_page', python, args: [files('ui_test.py'), kindsd_exe], suite: 'long', timeout: 600)
