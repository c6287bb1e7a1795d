# The data that the releases wrote (traces/released/README.md).
subdir('workd')
released_folder = meson.project_source_root() / 'traces/released'
test('released_data', python, suite: 'process', timeout: 300,
  args: [files('data_test.py'), released_folder, lockstepd_exe, lockstep_exe, queued_exe, counterd_exe, ordersd_exe])
test('released_work', python, suite: 'process', timeout: 300, args: [files('work_test.py'), released_folder, workd_exe])
