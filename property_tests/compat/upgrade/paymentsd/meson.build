# The upgrade test copies this folder into the tree of the last release, so this file uses only names that the release defines.
paymentsd_exe = executable('paymentsd', 'paymentsd.cc', proto_code.process('payments.proto'), implicit_include_directories: false,
  dependencies: daemon_dep, override_options: 'optimization=0')
