# The only place where a world is chosen. Programs follow.
subdir('runs')
subdir('flight')
subdir('daemon')
subdir('lockstepd')
subdir('client')
subdir('lockstep')
subdir('examples')
subdir('packages')
