# Generated request bodies, read by a service's gateway and by the newest protobuf for Python, which pip fetches.
json_pipe_exe = executable('json_pipe', 'json_pipe.cc', dependencies: [node_dep, json_test_messages_dep, without_lines])
test('json_bodies', python, args: [files('json_test.py'), json_pipe_exe, protoc.full_path()], suite: 'long', timeout: 600)
