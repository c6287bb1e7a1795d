#!/usr/bin/env python3
"""Runs protoc on one file, marks the generated header as a system header, and lets the sources of several files be compiled as one.

usage: generate.py PROTOC SOURCE_ROOT BUILD_ROOT FILE.proto   (FILE relative to SOURCE_ROOT)

The pragma keeps our warnings out of code that is not ours, wherever it is included from; an include
directory of its own could not, because source and build root are searched for our headers too.

Every generated source gives some of its variables the same names; here they get names of their own. The source also turns off the
warnings that protoc's code causes, because a program compiles it with its own flags.
"""
import os
import re
import subprocess
import sys

protoc, source_root, build_root, proto = sys.argv[1:]
subprocess.run([protoc, "--proto_path=" + source_root, "--cpp_out=" + build_root, proto], check=True)
generated = os.path.join(build_root, os.path.splitext(proto)[0] + ".pb")
with open(generated + ".h", encoding="utf-8") as file:
    text = file.read()
with open(generated + ".h", "w", encoding="utf-8") as file:
    file.write("#pragma GCC system_header\n" + text)

with open(generated + ".cc", encoding="utf-8") as file:
    text = file.read()
own = re.sub(r"\W", "_", os.path.splitext(proto)[0])
with open(generated + ".cc", "w", encoding="utf-8") as file:
    file.write("#pragma GCC diagnostic push\n")
    for warning in ("conversion", "sign-conversion", "shadow", "switch-enum"):
        file.write(f'#pragma GCC diagnostic ignored "-W{warning}"\n')
    file.write(re.sub(r"\b(schemas|file_default_instances|file_message_globals|_static_init2_)\b", r"\1_" + own, text))
    file.write("#pragma GCC diagnostic pop\n")
