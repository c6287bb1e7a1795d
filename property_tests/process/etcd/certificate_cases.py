"""CA hierarchies for certificate_test.py: a valid one, a table of changes to it with etcd's verdict on each, and random combinations."""
import random
from collections.abc import Callable
from typing import Any

from property_tests.support.x509_builder import (BMP, IA5, NULL, PRINTABLE, T61, UNIVERSAL, Certificate, Extension, basic, constraints,
                                                 general_name, integer, key_usage, names, oid, policies, seq, tlv, usage)

# The roles of the side that presents the chain: a client, a peer that calls, and a peer that is dialled.
ROLES = ('client', 'caller', 'dialled')
ALL, NONE, CALLERS, DIALLED = ' '.join(ROLES), '', 'client caller', 'dialled'
HERE = 'IP:127.0.0.1'  # every leaf with a DNS name has this too, so that no server looks up a name


def authority(name: str, key: str, issuer: Certificate | None = None) -> Certificate:
    return Certificate(name, key, issuer).add(basic(True), key_usage('certs', 'crls'), critical=True)


class Case:
    """A root, `depth` intermediates and a leaf. `ca` is the leaf's issuer. Names are unique, so one CA file serves many cases."""

    def __init__(self, number: int, depth: int = 1) -> None:
        self.root = self.ca = authority(f'r{number}', 'p256 root')
        self.trusted = [self.root]
        self.sent: list[Certificate] = []  # after the leaf
        for level in range(depth):
            self.ca = authority(f'i{number}-{level}', f'p256 {level}', self.ca)
            self.sent.insert(0, self.ca)
        self.leaf = Certificate(f'leaf{number}', 'p256 leaf', self.ca).add(basic(False), names(HERE))
        self.serves_tls_1_2 = True
        self.uses_tls_1_2 = number % 2 == 0
        self.label = f'depth {depth}'
        self.accepted: str | None = None  # the roles; None: only etcd knows

    def apply(self, label: str, change: 'Change') -> None:
        change(self)
        self.label += f'; {label}'
        self.trusted = [one for one in self.trusted if not one.is_malformed]


Change = Callable[[Case], object]


def edit(target: str, *added: Extension, critical: bool = False, **fields: Any) -> Change:
    def change(case: Case) -> None:
        vars(getattr(case, target).add(*added, critical=critical)).update(fields)
        # With TLS 1.2, the test's own OpenSSL does not serve an ECDSA certificate whose extensions it dislikes.
        case.serves_tls_1_2 &= target != 'leaf' or not (added or 'extensions' in fields)
    return change


def both(*changes: Change) -> Change:
    return lambda case: [change(case) for change in changes]


def send(extra: Callable[[Case], list[Certificate]]) -> Change:
    """Directly after the leaf."""
    return lambda case: vars(case).update(sent=extra(case) + case.sent)


def trust(extra: Callable[[Case], list[Certificate]], only: bool = False) -> Change:
    return lambda case: vars(case).update(trusted=extra(case) + ([] if only else case.trusted))


def drop(target: str, extension: Extension) -> Change:
    return lambda case: getattr(case, target).extensions.pop(extension[0], None)


def omit_intermediates(case: Case) -> None:
    case.sent = []


def name_leaf_like_ca(case: Case) -> None:
    case.leaf.common_name = case.ca.common_name


def cross_sign(case: Case) -> None:
    """Only a second root is trusted. The two roots certify each other."""
    other = authority(case.root.common_name + 'x', 'p256 cross')
    case.sent += [case.root, other.copy(issuer=case.root), case.root.copy(issuer=other)]
    case.trusted = [other]


def roll_over(case: Case) -> None:
    """The root's predecessor has the same name, and certifies its key."""
    old = case.root.copy(key='p256 old')
    case.sent.append(case.root.copy(issuer=old))
    case.trusted = [old]


def lengthen(count: int) -> Change:
    def change(case: Case) -> None:
        for level in range(count):
            case.leaf.issuer = authority(f'{case.leaf.common_name}-{level}', 'p256 long', case.leaf.issuer)
            case.sent.append(case.leaf.issuer)
    return change


def namesakes(case: Case, count: int) -> list[Certificate]:
    return [case.ca.copy(key='p256 other', serial=number + 1).add(key_id(b'other')) for number in range(count)]


def key_id(value: bytes) -> Extension:
    return '2.5.29.14', tlv(4, value)


def issuer_key_id(value: bytes) -> Extension:
    return '2.5.29.35', seq(tlv(0x80, value))


def constrain(permitted: str, excluded: str, *leaf_names: str, target: str = 'ca') -> Change:
    return both(edit(target, constraints(permitted, excluded)), edit('leaf', names(HERE, *leaf_names)))


EXPIRED, FUTURE = (-9, -1), (1, 9)
ONE, TWO, ANY = '1.2.3.1', '1.2.3.2', '2.5.29.32.0'
EXPLICIT = '2.5.29.36', seq(integer(0, 0x80))
MAPPING = '2.5.29.33', seq(seq(oid(ONE), oid(TWO)))
OCSP = '1.3.6.1.5.5.7.1.1', seq(seq(oid('1.3.6.1.5.5.7.48.1'), general_name('URI:http://ocsp.test')))

# The label, the roles in which etcd accepts the hierarchy of depth 1 after this change alone, and the change.
CHANGES: list[tuple[str, str, Change]] = [
    ('unchanged', ALL, both()),
    ('leaf named like its CA', ALL, name_leaf_like_ca),
    ('intermediate missing', NONE, omit_intermediates),
    ('root sent first', ALL, send(lambda c: [c.root])),
    ('duplicates sent', ALL, send(lambda c: [c.leaf, c.ca, c.ca])),
    ('unrelated certificate sent', ALL, send(lambda c: [authority('unrelated', 'ed448').copy(days=EXPIRED)])),
    ('root sent but not trusted', NONE, both(send(lambda c: [c.root]), trust(lambda c: [], only=True))),
    ('only a namesake of the root trusted', NONE, trust(lambda c: [c.root.copy(key='p256 other')], only=True)),
    ('namesake of the root also trusted', ALL, trust(lambda c: [c.root.copy(key='p256 other')])),
    ('renewed root', ALL, both(edit('ca', ('2.5.29.35', seq(tlv(0xa1, general_name('dir:old')), integer(7, 0x82)))),
                               trust(lambda c: [c.root.copy()], only=True))),
    ('expired copies trusted', ALL, trust(lambda c: [c.ca.copy(days=EXPIRED), c.root.copy(days=EXPIRED)])),
    ('expired copy sent', ALL, send(lambda c: [c.ca.copy(days=EXPIRED)])),
    ('copy for code signing sent', ALL, send(lambda c: [c.ca.copy().add(usage('code'))])),
    ('copy with name constraints trusted', ALL, trust(lambda c: [c.ca.copy().add(constraints('net:10.0.0.0/8'))])),
    ('copy by an unknown root sent', ALL, send(lambda c: [c.ca.copy(issuer=authority('unknown', 'p256 other'))])),
    ('copy with SHA-1 sent', ALL, send(lambda c: [c.ca.copy(digest='sha1')])),
    ('cross-signed root', ALL, cross_sign),
    ('cycle without a trusted root', NONE, both(cross_sign, trust(lambda c: [], only=True))),
    ('root key rolled over', ALL, roll_over),
    ('self-issued certificate beyond the path length', NONE, both(edit('root', basic(True, 1)), roll_over)),
    ('only the intermediate trusted', ALL, trust(lambda c: [c.ca], only=True)),
    ('only the leaf trusted', ALL, trust(lambda c: [c.leaf], only=True)),
    ('only a copy of the leaf trusted', NONE, trust(lambda c: [c.leaf.copy()], only=True)),
    ('self-signed leaf', NONE, edit('leaf', issuer=None)),
    ('self-signed leaf with SHA-1 trusted', ALL, both(edit('leaf', issuer=None, digest='sha1'), trust(lambda c: [c.leaf]))),
    ('wrong key identifier', ALL, both(edit('ca', key_id(b'a')), edit('leaf', issuer_key_id(b'b')))),
    ('98 namesakes sent', ALL, send(lambda c: namesakes(c, 98))),
    ('99 namesakes sent', NONE, both(edit('ca', key_id(b'a')), send(lambda c: namesakes(c, 99)))),
    ('120 namesakes sent, and key identifiers', ALL,
     both(edit('ca', key_id(b'a')), edit('leaf', issuer_key_id(b'a')), send(lambda c: namesakes(c, 120)))),
    ('30 namesakes that certify each other', NONE, both(omit_intermediates, send(
        lambda c: [c.ca.copy(issuer=None).add(names(f'DNS:{number}.test')) for number in range(30)]))),
    ('20 more intermediates', ALL, lengthen(20)),
    ('issuer name in another string type', NONE, edit('leaf', issuer_string_type=PRINTABLE)),
    *((f'CA name of string type {tag}', ALL, edit('ca', string_type=tag)) for tag in (T61, IA5, BMP)),
    ('UniversalString', NONE, edit('leaf', string_type=UNIVERSAL, is_malformed=True)),
    ('underscore in a PrintableString', NONE, edit('leaf', common_name='a_b', string_type=PRINTABLE, is_malformed=True)),

    *((f'{target} {label}', accepted, change) for target in ('leaf', 'ca', 'root') for label, accepted, change in (
        ('expired', NONE, edit(target, days=EXPIRED)),
        ('not yet valid', NONE, edit(target, days=FUTURE)),
        ('valid for a century', ALL, edit(target, days=(-1, 36500))),
        ('signed by another key', ALL if target == 'root' else NONE, edit(target, signing_key='p256 forger')),
        ('signed with SHA-1', ALL if target == 'root' else NONE, edit(target, digest='sha1')),
        ('of version 1', {'leaf': CALLERS, 'ca': NONE, 'root': ALL}[target], edit(target, version=1, extensions={})),
        ('without basic constraints', ALL if target == 'leaf' else NONE, drop(target, basic(True))),
        ('with CA:FALSE', ALL if target == 'leaf' else NONE, edit(target, basic(False))),
        ('with path length 0', NONE if target == 'root' else ALL, edit(target, basic(True, 0))),
        ('with path length 1', ALL, edit(target, basic(True, 1))),
        ('for encipherment', ALL if target == 'leaf' else NONE, edit(target, key_usage('encipher', 'data'))),
        ('with an empty key usage', ALL, edit(target, key_usage())),
        ('for clients', CALLERS, edit(target, usage('client'))),
        ('for servers', DIALLED, edit(target, usage('server'))),
        ('for clients and servers', ALL, edit(target, usage('private', 'server', 'client'), critical=True)),
        ('for any usage', ALL, edit(target, usage('code', 'any'))),
        ('for an empty list of usages', ALL, edit(target, usage())),
        ('for other usages', NONE, edit(target, usage('gated', 'private'))),
        ('with a Netscape type', ALL, edit(target, ('2.16.840.1.113730.1.1', tlv(3, b'\x04\x10')))),
        ('with a critical Netscape type', NONE, edit(target, ('2.16.840.1.113730.1.1', tlv(3, b'\x02\xc4')), critical=True)),
        ('with an unknown extension', ALL, edit(target, ('1.2.3.5', NULL))),
        ('with an unknown critical extension', NONE, edit(target, ('1.2.3.5', NULL), critical=True)),
        ('with critical policies', ALL, edit(target, policies(ONE), critical=True)),
        ('with serial number 0', ALL, edit(target, serial=0)),
        *((f'with {key}', ALL, edit(target, key=f'{key} {target}')) for key in ('rsa1024', 'rsa2048', 'p384', 'p521', 'ed25519')),
        *((f'with {key}', NONE, edit(target, key=f'{key} {target}')) for key in ('rsa512', 'ed448')),
    )),
    *((f'{target} {label}', NONE, both(change, edit(target, is_malformed=True))) for target in ('leaf', 'ca') for label, change in (
        ('with a negative serial number', edit(target, serial=-5)),
        ('with a compressed key', edit(target, key='compressed')),
        ('with a critical key identifier', edit(target, key_id(b'a'), critical=True)),
        ('with a critical OCSP address', edit(target, OCSP, critical=True)),
        ('with a negative path length', edit(target, basic(True, -1))),
        ('with malformed usages', edit(target, ('2.5.29.37', NULL))),
        ('with a duplicate policy', edit(target, policies(ONE, ONE))),
        ('with an address of five bytes', edit(target, names(HERE, 'rawIP:7f00000100'))),
        ('with a DNS name that is not ASCII', edit(target, names(HERE, 'DNS:\u00e4.test'))),
        ('with a malformed URI', edit(target, names(HERE, 'URI:https://a b/'))),
        ('with empty name constraints', edit(target, constraints())),
        ('with a malformed IP constraint', edit(target, constraints('rawIP:7f000000ff00ff00'))),
        ('with a malformed DNS constraint', edit(target, constraints('DNS:a..test'))),
    )),
    ('duplicate alternative names', NONE,
     edit('leaf', extensions={'a': names('IP:10.0.0.1'), 'b': names('IP:10.0.0.2')}, is_malformed=True)),
    ('unused certificate with a negative serial number', NONE, send(lambda c: [Certificate('extra', 'p256 other', serial=-1)])),
    ('unused certificate with a huge key', NONE, send(lambda c: [Certificate('extra', 'huge', c.root)])),
    ('leaf of version 1 with extensions', CALLERS, edit('leaf', usage('code'), version=1)),
    ('leaf with a path length and CA:FALSE', ALL, edit('leaf', basic(False, 0))),
    ('leaf with an OCSP address', ALL, edit('leaf', OCSP)),
    ('RSA leaf for encipherment', ALL, both(edit('leaf', key='rsa2048 leaf'), lambda c: c.leaf.add(key_usage('encipher')))),
    ('CA without key usage', ALL, drop('ca', key_usage())),
    ('CA with P-224', ALL, edit('ca', key='p224')),
    ('CA with secp256k1', NONE, edit('ca', key='k256', is_malformed=True)),
    ('CA with DSA', NONE, edit('ca', key='dsa')),
    *((f'{key} signature with {digest}', accepted, both(edit('ca', key=f'{key} ca'), edit('leaf', digest=digest)))
      for key in ('rsa2048', 'p256') for digest, accepted in (('sha224', NONE), ('sha384', ALL), ('sha512', ALL))),
    *((f'RSA signature with {digest}', accepted, both(edit('ca', key='rsa2048 ca'), edit('leaf', digest=digest)))
      for digest, accepted in (('md5', NONE), ('sha1', NONE), ('pss32', ALL), ('pss24', NONE))),

    ('no alternative names', CALLERS, drop('leaf', names())),
    ('another address', 'client', edit('leaf', names('IP:10.0.0.1', 'IP:::1'))),
    ('IPv4 address in IPv6 form', ALL, edit('leaf', names('IP:::ffff:127.0.0.1'))),
    ('only a URI', CALLERS, edit('leaf', names('URI:spiffe://a.test/b'), critical=True)),
    ('only a critical directory name', NONE, edit('leaf', names('dir:a'), critical=True)),
    ('7000 DNS names', ALL, edit('leaf', names(HERE, *(f'DNS:member{number}.test' for number in range(7000))))),
    *((f'{target} permits "{permitted}" and excludes "{excluded}"; leaf has {name}', accepted,
       constrain(permitted, excluded, name, target=target))
      for target, permitted, excluded, name, accepted in (
        ('ca', 'DNS:a.test', '', 'DNS:A.test', ALL), ('root', 'DNS:a.test', '', 'DNS:*.a.test', ALL),
        ('ca', 'DNS:a.test', '', 'DNS:ba.test', NONE), ('root', 'DNS:a.test', '', 'DNS:b.test', NONE),
        ('ca', 'DNS:.a.test', '', 'DNS:a.test', NONE), ('ca', 'DNS:b.test DNS:.a.test', '', 'DNS:b.a.test', ALL),
        ('ca', 'DNS:test', 'DNS:a.test', 'DNS:b.a.test', NONE), ('ca', '', 'DNS:b.a.test', 'DNS:*.a.test', NONE),
        ('ca', '', 'DNS:c.b.a.test', 'DNS:*.a.test', ALL), ('ca', '', 'DNS:', 'DNS:a.test', NONE),
        ('ca', '', 'DNS:a.test', 'DNS:a.test.', NONE), ('ca', 'net:127.0.0.0/9', '', 'DNS:a.test', ALL),
        ('ca', 'net:127.0.0.0/9', '', 'IP:127.128.0.1', NONE), ('ca', 'net:0.0.0.0/0', '', 'IP:::1', NONE),
        ('ca', '', 'net:::/0', 'IP:10.0.0.1', ALL), ('root', '', 'net:127.0.0.1/32', 'IP:10.0.0.1', NONE),
        ('ca', 'email:a.test', '', 'email:x@b.a.test', ALL), ('ca', 'email:x@a.test', '', 'email:x@A.test', ALL),
        ('ca', 'email:x@a.test', '', 'email:X@a.test', NONE), ('ca', 'DNS:a.test', '', 'email:x', NONE),
        ('ca', 'URI:a.test', '', 'URI:spiffe://x@b.a.test:1/c', ALL), ('ca', 'URI:a.test', '', 'URI:spiffe://b.test/a.test', NONE),
        ('ca', 'DNS:a.test', '', 'URI:urn:a', NONE), ('ca', 'DNS:a.test', '', 'URI:https://10.0.0.1/', NONE),
        ('ca', 'dir:other', '', 'DNS:a.test', ALL), ('leaf', 'DNS:b.test', '', 'DNS:a.test', ALL))),
    ('critical directory constraint', NONE, edit('ca', constraints('dir:other'), critical=True)),
    ('common name outside the constraints', ALL, both(edit('ca', constraints('DNS:a.test')), edit('leaf', common_name='first.last'))),
    ('intermediate outside the constraints', NONE, both(edit('root', constraints('DNS:a.test')), edit('ca', names('DNS:b.test')))),

    ('required policy present', ALL, both(edit('ca', EXPLICIT, policies(ONE)), edit('leaf', policies(ONE)))),
    ('required policy missing', NONE, edit('ca', EXPLICIT, policies(ONE))),
    ('required policy differs', NONE, both(edit('ca', EXPLICIT, policies(ONE)), edit('leaf', policies(TWO)))),
    ('required policy mapped', ALL, both(edit('ca', EXPLICIT, policies(ONE), MAPPING), edit('leaf', policies(TWO)))),
    ('any policy allowed', ALL, both(edit('ca', EXPLICIT, policies(ONE)), edit('leaf', policies(ANY)))),
    ('any policy inhibited', NONE, both(edit('ca', EXPLICIT, policies(ONE), ('2.5.29.54', integer(0))), edit('leaf', policies(ANY)))),
    ('policy required by the root', ALL, edit('root', EXPLICIT)),
]


def fixed_cases() -> list[Case]:
    cases = [Case(number) for number in range(len(CHANGES))]
    for case, (label, accepted, change) in zip(cases, CHANGES):
        case.apply(label, change)
        case.accepted = accepted
    return cases


def random_cases(seed: int, count: int) -> list[Case]:
    """Harmless changes are drawn more often, or nearly every combination would be refused."""
    draw = random.Random(seed)
    cases = [Case(number, draw.randrange(4)) for number in range(count)]
    for case in cases:
        for label, _, change in draw.choices(CHANGES, [4 if accepted else 1 for _, accepted, _ in CHANGES], k=draw.randint(2, 5)):
            case.apply(label, change)
        if draw.random() < 0.3:
            case.apply('shuffled', lambda one: draw.shuffle(one.sent))
    return cases
