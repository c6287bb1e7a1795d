"""Generates JSON bodies for a message type: in the ordinary spellings, with values at the edges, and with damaged text."""
import base64
import json
import random
from collections.abc import Sequence
from typing import Any

# Descriptors have no type annotations. The numbers are those of FieldDescriptor.
Descriptor = Any
Field = Any
INTEGER_RANGES = {1: (-2**31, 2**31 - 1), 2: (-2**63, 2**63 - 1), 3: (0, 2**32 - 1), 4: (0, 2**64 - 1)}
DOUBLE, FLOAT, BOOL, ENUM = 5, 6, 7, 8
TYPE_GROUP, TYPE_BYTES = 10, 12

WELL_KNOWN = 'google.protobuf.'
PACKED_TYPES = ['json_test.Card', 'json_test.Fields', 'json_test.Old', 'json_test.Old.Named'] + [WELL_KNOWN + name for name in (
    'Timestamp', 'Duration', 'Struct', 'Value', 'ListValue', 'FieldMask', 'Int64Value', 'StringValue', 'Empty', 'Any')]
TEXTS = ['', 'a', 'Ann Lee', 'Straße', '日本語', '😀', 'C:\\Users', '"quoted"', "it's", 'a\nb\tc', '\0', '\u2028', '</script>', 'null',
         '@type', '1']

# Any of these may take the place of any value.
EDGES = r'''null true false 0 -0 -0.0 1 -1 1.5 1.0 1e2 1E+2 1e-2 1e400 1e-400 0e999 01 1. -.5 +1 0x10 NaN Infinity -Infinity [] {} [null]
    [[]] [1,null,3] [["a"],["b"]] {"a":null} {"value":1} {"seconds":5} {"seconds":1e15} {"nanos":-1} {"values":[1]} {"paths":["a_b"]} ""
    "a" 'a' "true" "yes" "1" "01" "+1" "-0" "1.0" "1e2" "1_000" "0x10" "NaN" "nan" "inf" "1e39" "\x41" "\v" "\'" "C:\Users" "\ud800"
    "\udc00\ud800" "\u12"'''.split()
NUMBER_EDGES = '''9 2147483647 2147483648 -2147483649 4294967295 4294967296 9007199254740993 9007199254740993.0 9.007199254740992e15 1e18
    1e19 1e20 9223372036854775807 9223372036854775808 -9223372036854775809 18446744073709551615 18446744073709551616 1.0000000000000000001
    16777217 3.4028234e38 3.4028235e38 3.4028236e38 1e-46 1.401298464324817e-45 5e-324 2e-324 1.7976931348623157e308 1.8e308'''.split()
STRING_EDGES = {
    'Timestamp': ['9999-12-31T23:59:59-05:00', '0001-01-01T00:00:00+01:00', '0000-12-31T23:00:00-01:00', '27-03-01T12:00:00Z', '2027-03-01',
                  '2027-03-01T12:00:00', '2027-03-01 12:00:00+00:00', '2027-03-01t12:00:00z', '2027-02-29T00:00:00Z', '2027-3-1T1:2:3+5:0',
                  '2016-12-31T23:59:60Z', '2027-03-01T24:00:00Z', '2027-03-01T12:00:00.1234567891Z', '2027-03-01T12:00:00.5000000000Z',
                  '2027-03-01T12:00:00.Z', '2027-03-01T12:00:00+0100', '2027-03-01T12:00:00+25:00', '2027-03-01T12:00:00Z ', '1803902400'],
    'Duration': [' -3.5s', ' -0.5s', ' 3.5s', '3 s', '+1s', '1.s', '.5s', '-.5s', '--1s', '1', '1ms', '1e3s', '1.-5s', '0.0000000001s',
                 '-0s', '1.5000000000s', '315576000000.999999999s', '315576000001s', '99999999999999999999s', 's'],
    'FieldMask': ['user_name', 'sizeXY', 'a, b', '*', 'labels["ab"]', 'a_B', 'a(b', 'UserName', 'a,,b', 'first,', 'a(b,c)', 'a.B'],
    'bytes': ['YQ', 'YQ=', 'YQ===', 'YR==', 'Y', 'Y Q==', 'YQ==\n', 'YQ==YQ==', '-+/_', '!!!!', '='],
}


class Bodies:
    """Each method returns JSON text."""

    def __init__(self, seed: int) -> None:
        self.dice = random.Random(seed)
        self.edge_share = 0.0

    def body(self, type_: Descriptor) -> tuple[bytes, bool]:
        """Also returns whether the body is ordinary, so that it must be accepted."""
        kind = self.dice.choices(['ordinary', 'edges', 'damaged'], [4, 4, 2])[0]
        self.edge_share = self.dice.choice([0.1, 0.3]) if kind == 'edges' else 0
        text = self.message(type_, self.dice.choice([1, 2, 3])).encode()
        return self.damaged(text) if kind == 'damaged' else text, kind == 'ordinary'

    def damaged(self, text: bytes) -> bytes:
        at = self.dice.randrange(len(text) + 1)
        if self.dice.random() < 0.1:
            with_comma = text[:-1] + b',' + text[-1:]
            return self.dice.choice([b'\xef\xbb\xbf' + text, text.replace(b'"', b"'"), with_comma, text + text, text[:at]])
        inserted = self.dice.choice([b'', bytes([self.dice.choice(b'{}[]:,"\'\\ -+.0159eEnu_Z\n\0\xff')])])
        return text[:at] + inserted + text[at + self.dice.randrange(2):]

    def is_edge(self) -> bool:
        return self.dice.random() < self.edge_share

    def string(self, text: str) -> str:
        written = json.dumps(text, ensure_ascii=self.dice.random() < 0.5)
        return written.replace('/', '\\/') if self.dice.random() < 0.1 else written

    def join(self, brackets: str, items: Sequence[str]) -> str:
        blank = self.dice.choice(['', '', ' ', '\n  ', '\r\n\t'])
        return brackets[0] + blank + (',' + blank).join(items) + blank + brackets[1]

    def member(self, name: str, value: str) -> str:
        return self.string(name) + self.dice.choice([':', ': ']) + value

    def message(self, type_: Descriptor, depth: int) -> str:
        name = type_.full_name.removeprefix(WELL_KNOWN)
        if self.is_edge():
            return self.string(self.dice.choice(STRING_EDGES[name])) if name in STRING_EDGES else self.dice.choice(EDGES)
        if name == 'Timestamp':
            return self.string(self.date())
        if name == 'Duration':
            return self.string(f'{self.dice.choice(["", "-"])}{self.dice.choice([0, 1, 86400, 315576000000])}{self.fraction()}s')
        if name == 'FieldMask':
            paths = self.dice.sample(['id', 'userName', 'part.isActive', 'pointXValue', 'line1'], self.dice.randrange(3))
            return self.string(','.join(paths))
        if name == 'Any':
            return self.any(type_.file.pool, depth)
        if name == 'Value':
            kinds = type_.fields if depth > 0 else type_.fields[:4]
            field = self.dice.choice(kinds)
            return self.finite(DOUBLE) if field.name == 'number_value' else self.single(field, depth)
        if type_.full_name.startswith(WELL_KNOWN) and name != 'Empty':
            return self.value(type_.fields[0], depth)
        return self.join('{}', self.members(type_, depth))

    def members(self, type_: Descriptor, depth: int) -> list[str]:
        fields = [field for field in type_.fields if (depth > 0 or not field.message_type) and (field.type != TYPE_GROUP or self.is_edge())]
        chosen = self.dice.sample(fields, min(len(fields), self.dice.choice([1, 1, 2, 3, 6])))
        in_oneof = [field for field in chosen if field.containing_oneof]
        if not self.is_edge():
            chosen = [field for field in chosen if field not in in_oneof[1:] and not field.is_required]
            chosen += [field for field in fields if field.is_required]
        if chosen and self.is_edge() and self.is_edge():
            chosen.append(self.dice.choice(chosen))
        members = []
        for field in chosen:
            is_null = self.dice.random() < 0.05 and not field.is_required and not field.is_repeated
            name = self.dice.choice([field.json_name, field.name])
            members.append(self.member(name, 'null' if is_null else self.value(field, depth - 1)))
        if self.is_edge() and self.is_edge():
            members.append(self.member(self.dice.choice(['unknown', '', 'UserName', '[json_test.extra]', '@type']), '1'))
        return members

    def any(self, pool: Any, depth: int) -> str:
        if self.dice.random() < 0.05:
            return '{}'
        type_ = pool.FindMessageTypeByName(self.dice.choice(PACKED_TYPES if depth > 0 else PACKED_TYPES[:-1]))
        if type_.full_name.startswith(WELL_KNOWN) and type_.name != 'Empty':
            members = [self.member('value', self.message(type_, depth - 1))]
        else:
            members = self.members(type_, depth)
        prefix = self.dice.choice(['', 'no.Such/no', '/'] if self.is_edge() else ['type.googleapis.com/'] * 9 + ['shop.example/a/'])
        members.insert(self.dice.randrange(len(members) + 1), self.member('@type', self.string(prefix + type_.full_name)))
        return self.join('{}', members)

    def value(self, field: Field, depth: int) -> str:
        if not field.is_repeated or (self.is_edge() and self.is_edge()):
            return self.single(field, depth)
        count = self.dice.randrange(4)
        if not field.message_type or not field.message_type.GetOptions().map_entry:
            return self.join('[]', [self.single(field, depth) for _ in range(count)])
        key_field, value_field = field.message_type.fields
        keys = dict.fromkeys(self.key(key_field) for _ in range(count))
        return self.join('{}', [self.member(key, self.single(value_field, depth)) for key in keys])

    def key(self, field: Field) -> str:
        if self.is_edge():
            return self.dice.choice(['', '1', '01', '+1', '1.0', '-1', ' 1', 'True', 'yes', '4294967296'])
        if field.cpp_type in INTEGER_RANGES:
            return str(self.integer(field))
        return self.dice.choice(['true', 'false'] if field.cpp_type == BOOL else TEXTS)

    def single(self, field: Field, depth: int) -> str:
        if field.message_type:
            return self.message(field.message_type, depth)
        if self.is_edge():
            return self.scalar_edge(field)
        if field.cpp_type in INTEGER_RANGES:
            number = self.integer(field)
            text = self.dice.choice(['{}', '{}', '{}.0', '{}e0', '{}0e-1'] if 0 < abs(number) < 2**50 else ['{}']).format(number)
            return self.dice.choice([text, f'"{text}"'])
        if field.cpp_type in (DOUBLE, FLOAT):
            text = self.finite(field.cpp_type)
            return self.dice.choice([text, text, f'"{text}"', self.dice.choice(['"NaN"', '"Infinity"', '"-Infinity"'])])
        if field.cpp_type == BOOL:
            return self.dice.choice(['true', 'false'])
        if field.cpp_type == ENUM:
            return self.enum(field.enum_type)
        if field.type == TYPE_BYTES:
            encoded = base64.b64encode(self.dice.randbytes(self.dice.randrange(9)), self.dice.choice([b'+/', b'-_']))
            return self.string(encoded.decode().rstrip(self.dice.choice(['', '='])))
        return self.string(self.dice.choice(TEXTS))

    def scalar_edge(self, field: Field) -> str:
        if self.dice.random() < 0.5:
            return self.dice.choice(EDGES)
        if field.type == TYPE_BYTES:
            return self.string(self.dice.choice(STRING_EDGES['bytes']))
        return self.dice.choice(['{}', '"{}"']).format(self.dice.choice(NUMBER_EDGES))

    def enum(self, type_: Descriptor) -> str:
        if type_.name == 'NullValue':
            return 'null'
        value = self.dice.choice(type_.values)
        return self.dice.choice([f'"{value.name}"', str(value.number if type_.is_closed else self.dice.choice([value.number, 77]))])

    def integer(self, field: Field) -> int:
        lowest, highest = INTEGER_RANGES[field.cpp_type]
        return self.dice.choice([0, 1, lowest, highest, self.dice.randrange(1000), self.dice.randint(lowest, highest)])

    def finite(self, cpp_type: int) -> str:
        exponent = self.dice.randint(-45, 37) if cpp_type == FLOAT else self.dice.randint(-323, 307)
        number = self.dice.uniform(-10, 10) * 10.0**exponent
        price = f'{self.dice.uniform(-99, 99):.2f}'
        return self.dice.choice([repr(number), f'{number:.5E}', price, str(self.dice.randrange(10**20)), '0', '-0.0'])

    def fraction(self) -> str:
        digits = ''.join(self.dice.choices('0123456789', k=self.dice.choice([0, 0, 1, 3, 6, 9])))
        return '.' + digits if digits else ''

    def date(self) -> str:
        if self.dice.random() < 0.1:
            return self.dice.choice(['0001-01-01T00:00:00Z', '9999-12-31T23:59:59.999999999Z', '2000-02-29T00:00:00Z'])
        year = self.dice.choice([self.dice.randint(2, 9998), self.dice.randint(1960, 2040)])
        parts = [self.dice.randint(*limits) for limits in ((1, 12), (1, 28), (0, 23), (0, 59), (0, 59))]
        zone = self.dice.choice(['Z', 'Z', '+00:00', '-05:00', '+05:45', '+14:00'])
        return '{:04}-{:02}-{:02}T{:02}:{:02}:{:02}'.format(year, *parts) + self.fraction() + zone
