# The only place where a world is chosen. First the libraries, which another project can use too.
subdir('lib')

if get_option('for_cmake')
  subdir('packages/framework')
elif not is_subproject
  subdir('lockstepd')
  subdir('lockstep')
  subdir('examples')
  subdir('lib/hosting/dump/testing')
  subdir('packages')
endif
