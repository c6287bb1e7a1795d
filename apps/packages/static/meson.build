# The programs of the tarball, which need no library. `ninja -C build static` builds them.
static_start_lib = static_library('static_start', 'static_start.cc', dependencies: crypto_dep, build_by_default: false,
  override_options: 'unity=off')
static_programs = []
foreach name, program : {'lockstepd': lockstepd_exe, 'lockstep': lockstep_exe}
  static_programs += custom_target('static_' + name, output: name, input: [program, static_start_lib.extract_objects('static_start.cc')],
    command: [relink, 'all', '@OUTPUT@', '@INPUT@'])
endforeach
alias_target('static', static_programs)
