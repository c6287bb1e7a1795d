"""Rewrites the spellings that the gateway accepts beyond Python's protobuf (docs/reference/service.md#json) as standard ones."""
import json
import re
from typing import Any

from google.protobuf import json_format, message_factory

from property_tests.external.json.bodies import BOOL, DOUBLE, ENUM, FLOAT, WELL_KNOWN, Descriptor, Field

TOKEN = re.compile(r'''"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[\w$+.-]+|[^ \t\r\n]''', re.DOTALL)
FLOAT_MAX = float.fromhex('0x1.fffffep127')


def standard_token(token: str, following: str) -> str:
    if token[0] in '"\'' and len(token) > 1:
        pieces: list[str] = re.findall(r'\\.|.', token[1:-1], re.DOTALL)
        return '"' + ''.join({"\\'": "'", '"': '\\"'}.get(piece, piece) for piece in pieces) + '"'
    if following == ':':
        return f'"{token}"'
    if re.fullmatch(r'-?(\d+\.\d*|\.\d+|\d+(?=[eE]))([eE][-+]?\d+)?', token):
        return repr(float(token))
    return '' if token == ',' and following in ']}' else token


def without_repetitions(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    members: dict[str, Any] = {}
    for name, value in pairs:
        if isinstance(members.get(name), (list, dict)) and members[name] != value:
            raise ValueError(f'{name} has two values')
        members[name] = value
    return members


def standard_json(body: bytes, type_: Descriptor) -> Any:
    """Returns the argument for ParseDict()."""
    tokens = TOKEN.findall(body.decode('utf-8-sig'))
    text = ' '.join(standard_token(token, following) for token, following in zip(tokens, tokens[1:] + ['end']))
    return standard_message(json.loads(text, strict=False, object_pairs_hook=without_repetitions), type_)


def standard_message(value: Any, type_: Descriptor) -> Any:
    name = type_.full_name.removeprefix(WELL_KNOWN)
    if name in ('Value', 'Struct'):
        return value
    if name == 'Any':
        return standard_any(value, type_.file.pool)
    if name == type_.full_name or name == 'Empty':
        fields = {spelling: field for field in type_.fields for spelling in (field.name, field.json_name)}
        members = [(fields[key].name, standard_field(inner, fields[key])) for key, inner in value.items()]
        is_scalar = {field.name: not field.is_repeated and not field.message_type for field in type_.fields}
        return {**without_repetitions([pair for pair in members if not is_scalar[pair[0]]]),
                **{key: inner for key, inner in members if is_scalar[key]}}
    if isinstance(value, dict):
        value = from_fields(value, type_)
    if name == 'Timestamp':
        value = re.sub(r'([-+]\d\d)(\d\d)?$', lambda found: f'{found[1]}:{found[2] or 0}', value)
        return re.sub(r'(\.\d{9})\d+', r'\1', value.upper().replace(' ', 'T'))
    if name == 'Duration':
        return value.replace(' ', '')
    if name == 'FieldMask':
        return standard_mask(value)
    return value if name == 'ListValue' else standard_single(value, type_.fields[0])


def standard_mask(text: str) -> str:
    while found := re.search(r'([^,()]*)\(([^()]*)\)', text):
        text = text[:found.start()] + ','.join(f'{found[1]}.{inner}' for inner in found[2].split(',')) + text[found.end():]
    text = re.sub(r'(?:^|(?<=[,.]))[A-Z]', lambda first: first[0].lower(), ','.join(path for path in text.split(',') if path))
    return re.sub('_([a-zA-Z])', lambda letter: str(letter[1]).upper(), text)


def from_fields(value: dict[str, Any], type_: Descriptor) -> Any:
    """The standard form of a well-known type that is written as an object of its fields."""
    if type_.name in ('Timestamp', 'Duration'):
        return json_format.MessageToDict(message_factory.GetMessageClass(type_)(**{key: int(part or 0) for key, part in value.items()}))
    field = type_.fields[0]
    inner = standard_field(value.pop(field.name, None), field)
    if value:
        raise ValueError(f'unknown fields: {value}')
    if type_.name == 'FieldMask':
        return ','.join(inner or [])
    return inner if inner is not None else json_format.MessageToDict(message_factory.GetMessageClass(type_)())


def standard_any(value: Any, pool: Any) -> Any:
    if value == {}:
        return value
    url = value.pop('@type')
    type_ = pool.FindMessageTypeByName(url.rpartition('/')[2])
    if not type_.full_name.startswith(WELL_KNOWN) or type_.name == 'Empty':
        return {'@type': url, **standard_message(value, type_)}
    packed = value.get('value')
    return {'@type': url, 'value': standard_message({} if packed is None and type_.name != 'Value' else packed, type_)}


def standard_field(value: Any, field: Field) -> Any:
    if not field.is_repeated:
        return None if value is None else standard_single(value, field)
    if field.message_type and field.message_type.GetOptions().map_entry:
        key_field, value_field = field.message_type.fields
        return {json.dumps(standard_single(key, key_field)) if key_field.cpp_type == BOOL else key: standard_single(inner, value_field)
                for key, inner in (value or {}).items()}
    elements = [] if value is None else value if isinstance(value, list) else [value]
    return [standard_single(element, field) for element in elements]


def standard_single(value: Any, field: Field) -> Any:
    if field.message_type:
        return standard_message(value, field.message_type)
    if field.cpp_type == BOOL and isinstance(value, str):
        return value.lower() in ('true', 't', 'yes', 'y', '1')
    if field.cpp_type in (DOUBLE, FLOAT) and isinstance(value, str) and value.startswith('0x'):
        return float.fromhex(value)
    if field.cpp_type == FLOAT and isinstance(value, float) and abs(value) < float.fromhex('0x1.ffffffp127'):
        return max(-FLOAT_MAX, min(FLOAT_MAX, value))
    if field.cpp_type == ENUM and isinstance(value, str) and re.fullmatch(r'[-+.\deE]+', value):
        return float(value)
    return value
