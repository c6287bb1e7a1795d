subdir('data')
subdir('formats')
subdir('released')
subdir('upgrade')
