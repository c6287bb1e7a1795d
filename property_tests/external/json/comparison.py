"""Compares the gateway's reading of generated bodies with that of Python's protobuf, which must be a current release.

usage: comparison.py JSON_PIPE DESCRIPTOR_SET [COUNT [SEED]]

A body must be refused, or be stored exactly as Python reads it and then be printed as JSON of the same message. An ordinary one must not
be refused. If only the gateway accepts a body, Python reads its standard spelling.
"""
import base64
import collections
import json
import re
import subprocess
import sys
import warnings
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import google.protobuf
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory
# These register the types that the messages import.
from google.protobuf import any_pb2, duration_pb2, empty_pb2, field_mask_pb2, struct_pb2, timestamp_pb2, wrappers_pb2  # noqa: F401

from property_tests.external.json.bodies import WELL_KNOWN, Bodies, Descriptor
from property_tests.external.json.lenient import standard_json, standard_message

TYPES = ['json_test.Fields'] * 14 + ['json_test.Old'] * 2 + [WELL_KNOWN + name for name in ('Any', 'Value', 'Timestamp', 'Duration')]
POOL = descriptor_pool.Default()


def inner_messages(message: Any) -> Iterator[Any]:
    for field, value in message.ListFields():
        if field.message_type and field.message_type.GetOptions().map_entry:
            yield from value.values() if field.message_type.fields[1].message_type else ()
        elif field.message_type:
            yield from value if field.is_repeated else [value]


def canonical(message: Any) -> bytes:
    """The same bytes for the same fields, also inside each Any."""
    if message.DESCRIPTOR.full_name == 'google.protobuf.Any' and message.type_url:
        packed = message_factory.GetMessageClass(POOL.FindMessageTypeByName(message.type_url.rpartition('/')[2]))
        message.value = canonical(packed.FromString(message.value))
    for inner in inner_messages(message):
        canonical(inner)
    return bytes(message.SerializeToString(deterministic=True))


def read(type_: Descriptor, parse: Callable[[Any], Any]) -> bytes | None:
    try:
        return canonical(parse(message_factory.GetMessageClass(type_)()))
    except Exception:  # Python's parser refuses with exceptions of many types.
        return None


def cause_of(error: str) -> str:
    """The error without the field and the value that it names."""
    why = re.sub(r'^.*? in JSON: (line \d+, column \d+: |\S+: |\S*\[".*?"\]\S*: )?', '', error, flags=re.DOTALL)
    return re.sub(r'^".*" (?=is|has)|(, but found|, first as| from -?\d|;).*', '', why, flags=re.DOTALL)


def judge(type_: Descriptor, body: bytes, is_ordinary: bool, result: str) -> str:
    verdict, *parts = result.split(' ')
    first, *rest = [base64.b64decode(part + '==') for part in parts]
    expected = read(type_, lambda message: json_format.Parse(body, message))
    if verdict == 'refused' and not is_ordinary:
        return 'refused by both' if expected is None else 'refused only by us: ' + cause_of(first.decode())
    if verdict != 'accepted':
        return f'DIFFERENT: {verdict}: {first.decode()}'

    if not body.strip():
        return 'accepted as the empty message' if first == b'' else 'DIFFERENT: a blank body has fields'
    stored = read(type_, lambda message: message.FromString(first))
    standard = expected
    if standard is None:
        standard = read(type_, lambda message: json_format.ParseDict(standard_json(body, type_), message))
    if stored is None or stored != standard:
        return f'DIFFERENT: it is stored as {stored!r}, and not as {standard!r}'
    # Protobuf prints the negative zero as an integer.
    printed = json.loads(rest[0], parse_int=lambda digits: -0.0 if digits == '-0' else int(digits))
    if read(type_, lambda message: json_format.ParseDict(standard_message(printed, type_), message)) != stored:
        return f'DIFFERENT: it is read back as {rest[0]!r}'
    if expected is None:
        return 'accepted only by us, and equal to its standard spelling'
    return 'accepted and equal'


def generate(descriptors: str, count: int, seed: int) -> list[tuple[Descriptor, bytes, bool]]:
    for file in descriptor_pb2.FileDescriptorSet.FromString(Path(descriptors).read_bytes()).file:
        POOL.Add(file)
    bodies = Bodies(seed)
    types = [POOL.FindMessageTypeByName(bodies.dice.choice(TYPES)) for _ in range(count)]
    return [(type_, *bodies.body(type_)) for type_ in types]


def main(pipe: str, descriptors: str, count: str = '10000', seed: str = '1') -> int:
    warnings.simplefilter('ignore', FutureWarning)
    cases = generate(descriptors, int(count), int(seed))
    lines = ''.join(f'{type_.full_name} {base64.b64encode(body).decode()}\n' for type_, body, _ in cases)
    results = subprocess.run([pipe], input=lines, stdout=subprocess.PIPE, text=True, check=True).stdout.splitlines()

    counts: collections.Counter[str] = collections.Counter({'differences': 0})
    for (type_, body, is_ordinary), result in zip(cases, results, strict=True):
        verdict = judge(type_, body, is_ordinary, result)
        if verdict.startswith('DIFFERENT'):
            print(f'{type_.full_name} {body!r}\n  {verdict}')
        counts['differences' if verdict.startswith('DIFFERENT') else verdict] += 1
    print(f'{len(cases)} bodies of seed {seed}, against protobuf {google.protobuf.__version__}')
    for verdict, number in sorted(counts.items()):
        print(f'{number:6} {verdict}')
    return int(counts['differences'] > 0)


if __name__ == '__main__':
    sys.exit(main(*sys.argv[1:]))
