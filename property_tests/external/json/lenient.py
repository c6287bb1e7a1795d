"""Rewrites the spellings that the gateway accepts beyond Python's protobuf (docs/reference/service.md#json) as standard ones."""
import json
import re
from typing import Any

from google.protobuf import json_format, message_factory

from property_tests.external.json.bodies import BOOL, ENUM, FLOAT, WELL_KNOWN, Descriptor, Field

FLOAT_MAX = float.fromhex('0x1.fffffep127')


def without_repetitions(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    members: dict[str, Any] = {}
    for name, value in pairs:
        if isinstance(members.get(name), (list, dict)):
            raise ValueError(f'{name} appears twice')
        members[name] = value
    return members


def standard_json(body: bytes, type_: Descriptor) -> Any:
    """Returns the argument for ParseDict()."""
    return standard_message(json.loads(body.decode('utf-8-sig'), object_pairs_hook=without_repetitions), type_)


def standard_message(value: Any, type_: Descriptor) -> Any:
    name = type_.full_name.removeprefix(WELL_KNOWN)
    if name in ('Value', 'Struct', 'ListValue', 'Duration'):
        return value
    if name == 'Any':
        return standard_any(value, type_.file.pool)
    if name == type_.full_name or name == 'Empty':
        fields = {spelling: field for field in type_.fields for spelling in (field.name, field.json_name)}
        members = [(fields[key].name, standard_field(inner, fields[key])) for key, inner in value.items()]
        is_scalar = {field.name: not field.is_repeated and not field.message_type for field in type_.fields}
        return {**without_repetitions([pair for pair in members if not is_scalar[pair[0]]]),
                **{key: inner for key, inner in members if is_scalar[key]}}
    if name == 'Timestamp':
        value = re.sub(r'([-+]\d\d)(\d\d)?$', lambda found: f'{found[1]}:{found[2] or 0}', value)
        return re.sub(r'(\.\d{9})\d+', r'\1', value.upper().replace(' ', 'T'))
    if name == 'FieldMask':
        return re.sub('_([a-z])', lambda letter: str(letter[1]).upper(), value)
    return standard_single(value, type_.fields[0])


def standard_any(value: Any, pool: Any) -> Any:
    if value == {}:
        return value
    url = value.pop('@type')
    type_ = pool.FindMessageTypeByName(url.rpartition('/')[2])
    if not type_.full_name.startswith(WELL_KNOWN) or type_.name == 'Empty':
        return {'@type': url, **standard_message(value, type_)}
    packed = value.get('value')
    if packed is None and type_.name != 'Value':
        return {'@type': url, 'value': json_format.MessageToDict(message_factory.GetMessageClass(type_)())}
    return {'@type': url, 'value': standard_message(packed, type_)}


def standard_field(value: Any, field: Field) -> Any:
    if not field.is_repeated:
        return None if value is None else standard_single(value, field)
    if field.message_type and field.message_type.GetOptions().map_entry:
        key_field, value_field = field.message_type.fields
        return {json.dumps(standard_single(key, key_field)) if key_field.cpp_type == BOOL else key: standard_single(inner, value_field)
                for key, inner in (value or {}).items()}
    if not isinstance(value, list | None):
        raise ValueError(f'{field.name} is not a list')
    return [standard_single(element, field) for element in value or []]


def standard_single(value: Any, field: Field) -> Any:
    if field.message_type:
        return standard_message(value, field.message_type)
    if field.cpp_type == BOOL and isinstance(value, str):
        return {'true': True, 'false': False}[value]
    if field.cpp_type == FLOAT and isinstance(value, float) and abs(value) < float.fromhex('0x1.ffffffp127'):
        return max(-FLOAT_MAX, min(FLOAT_MAX, value))
    if field.cpp_type == ENUM and isinstance(value, str) and re.fullmatch(r'[-+.\deE]+', value):
        return float(value)
    return value
