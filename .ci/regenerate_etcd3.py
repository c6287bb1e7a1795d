"""Generates the message classes of the installed package etcd3 again, because current protobuf refuses to load those of its last release.

The definitions come from the package's own descriptors, and the client's code stays as it is.
"""
import importlib
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

PACKAGE = 'etcd3.etcdrpc'
MODULES = ('kv_pb2', 'auth_pb2', 'rpc_pb2')


def main() -> None:
    # Only this implementation of protobuf still loads the old modules. It must be chosen before the first import.
    os.environ['PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION'] = 'python'
    from google.protobuf.descriptor_pb2 import FileDescriptorSet

    descriptors = FileDescriptorSet()
    for name in MODULES:
        descriptors.file.add().ParseFromString(importlib.import_module(f'{PACKAGE}.{name}').DESCRIPTOR.serialized_pb)
    [installed] = importlib.import_module(PACKAGE).__path__

    with tempfile.TemporaryDirectory() as folder:
        Path(folder, 'descriptors').write_bytes(descriptors.SerializeToString())
        subprocess.run([sys.executable, '-m', 'grpc_tools.protoc', '--descriptor_set_in=descriptors', '--python_out=.',
                        *(file.name for file in descriptors.file)], cwd=folder, check=True)
        for name in MODULES:
            text = Path(folder, f'{name}.py').read_text(encoding='utf-8')
            text = re.sub(r'^import (\w+_pb2) as', rf'from {PACKAGE} import \1 as', text, flags=re.MULTILINE)
            Path(installed, f'{name}.py').write_text(text, encoding='utf-8')


if __name__ == '__main__':
    main()
