# `lockstep new`. The program contains the files of template/; in their names and texts, `@name@` stands for the project's name.
templates = ''
foreach template, path : {
  'CMakeLists.txt': 'CMakeLists.txt',
  'Containerfile': 'Containerfile',
  'README.md': 'README.md',
  'campaign.yml': '.github/workflows/campaign.yml',
  'dockerignore': '.dockerignore',
  'gitignore': '.gitignore',
  'kubernetes.yaml': 'kubernetes.yaml',
  'lockstep.wrap': 'subprojects/lockstep.wrap',
  'main.cc': 'main.cc',
  'meson.build': 'meson.build',
  'schema.txt': 'schema.txt',
  'service.h': 'service.h',
  'service.proto': '@name@.proto',
  'service_test.cc': 'service_test.cc',
  'simulation.h': 'simulation.h',
  'simulation_main.cc': 'simulation_main.cc',
  'simulation_test.cc': 'simulation_test.cc',
  'test_main.cc': 'test_main.cc',
  'toolchain.sh': 'toolchain.sh',
}
  templates += '{"' + path + '", R"template(' + import('fs').read('template' / template + '.in') + ')template"},\n'
endforeach
system_names = run_command(python, files('system_names.py'), find_program('nm'), cpp.cmd_array(), check: true).stdout().strip()
new_sources = files('new_command.cc', 'project_name.cc') + [
  configure_file(input: 'templates.cc.in', output: 'templates.cc', configuration: {'templates': templates, 'system_names': system_names})]
