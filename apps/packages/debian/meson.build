# The programs of the Debian packages. They contain Abseil, because each Debian release has only its own version of that.
# They also contain what relink.py adds for another compiler than Debian's.
# Their other libraries stay shared, so that they get the system's security updates.
debian_programs = []
foreach name, program : {'lockstepd': lockstepd_exe, 'lockstep': lockstep_exe}
  debian_programs += custom_target('debian_' + name, output: name, input: program, command: [relink, 'debian', '@OUTPUT@', '@INPUT@'])
endforeach
