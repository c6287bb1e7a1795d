# The test builds the site with build.sh, which installs its own tools.
test('site', python, args: files('site_test.py'), suite: 'long', timeout: 900)
