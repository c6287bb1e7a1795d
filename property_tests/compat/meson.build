subdir('formats')
subdir('released')
subdir('upgrade')
