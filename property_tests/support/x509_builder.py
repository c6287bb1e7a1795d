"""Certificates and CRLs for tests, encoded field by field, so that they can have defects that no library would write."""
import base64
import dataclasses
import functools
import ipaddress
import subprocess
import time
from typing import Any

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import dsa, ec, ed448, ed25519, padding, rsa

NULL, TRUE = b'\x05\x00', b'\x01\x01\xff'
UTF8, PRINTABLE, T61, IA5, UNIVERSAL, BMP = 12, 19, 20, 22, 28, 30
NOW = time.time()


def tlv(tag: int, *parts: bytes) -> bytes:
    body = b''.join(parts)
    size = len(body).to_bytes((len(body).bit_length() + 7) // 8 or 1, 'big')
    return bytes([tag]) + (size if len(body) < 128 else bytes([128 + len(size)]) + size) + body


def seq(*parts: bytes) -> bytes:
    return tlv(0x30, *parts)


def integer(value: int, tag: int = 2) -> bytes:
    return tlv(tag, value.to_bytes(value.bit_length() // 8 + 1, 'big', signed=True))


def oid(text: str) -> bytes:
    first, second, *rest = map(int, text.split('.'))
    return tlv(6, *(bytes((arc >> shift & 127) | (128 if shift else 0) for shift in range(max(arc.bit_length() - 1, 0) // 7 * 7, -1, -7))
                    for arc in (40 * first + second, *rest)))


def pem(label: str, der: bytes, width: int = 64) -> bytes:
    text = base64.b64encode(der).decode()
    lines = [text[at:at + width] for at in range(0, len(text), width)]
    return '\n'.join([f'-----BEGIN {label}-----', *lines, f'-----END {label}-----', '']).encode()


def date(days: int) -> bytes:
    moment = time.gmtime(NOW + days * 86400)
    return tlv(24, time.strftime('%Y%m%d%H%M%SZ', moment).encode()) if moment.tm_year >= 2050 else \
        tlv(23, time.strftime('%y%m%d%H%M%SZ', moment).encode())


def name(text: str, tag: int = UTF8) -> bytes:
    encoding = {BMP: 'utf-16-be', UNIVERSAL: 'utf-32-be', T61: 'latin-1'}.get(tag, 'utf-8')
    return seq(tlv(0x31, seq(oid('2.5.4.3'), tlv(tag, text.encode(encoding)))))


def general_name(text: str) -> bytes:
    """`DNS:a.test`, `email:…`, `URI:…`, `dir:…`, `IP:10.0.0.1`, `net:10.0.0.0/8`, or `rawIP:` and hexadecimal digits."""
    kind, _, value = text.partition(':')
    if kind == 'net':
        network = ipaddress.ip_network(value)
        return tlv(0x87, network.network_address.packed, network.netmask.packed)
    if kind in ('IP', 'rawIP'):
        return tlv(0x87, ipaddress.ip_address(value).packed if kind == 'IP' else bytes.fromhex(value))
    return tlv(0xa4, name(value)) if kind == 'dir' else tlv({'email': 0x81, 'DNS': 0x82, 'URI': 0x86}[kind], value.encode())


Extension = tuple[str, bytes]  # OID and value


def basic(is_ca: bool, path_length: int | None = None) -> Extension:
    return '2.5.29.19', seq(TRUE if is_ca else b'', b'' if path_length is None else integer(path_length))


def key_usage(*usages: str) -> Extension:
    bits = sum(128 >> ['sign', 'commit', 'encipher', 'data', 'agree', 'certs', 'crls'].index(usage) for usage in usages)
    return '2.5.29.15', tlv(3, bytes([(bits & -bits).bit_length() - 1, bits]) if bits else b'\0')


def usage(*usages: str) -> Extension:
    known = {'server': '1.3.6.1.5.5.7.3.1', 'client': '1.3.6.1.5.5.7.3.2', 'code': '1.3.6.1.5.5.7.3.3', 'any': '2.5.29.37.0',
             'gated': '2.16.840.1.113730.4.1', 'private': '1.2.3.4'}
    return '2.5.29.37', seq(*(oid(known[one]) for one in usages))


def names(*texts: str) -> Extension:
    return '2.5.29.17', seq(*map(general_name, texts))


def constraints(permitted: str = '', excluded: str = '') -> Extension:
    return '2.5.29.30', seq(*(tlv(tag, *(seq(general_name(one)) for one in texts.split()))
                              for tag, texts in ((0xa0, permitted), (0xa1, excluded)) if texts))


def policies(*oids: str) -> Extension:
    return '2.5.29.32', seq(*(seq(oid(one)) for one in oids))


@functools.cache
def private_key(key: str) -> Any:
    """One per name, such as `p256` or `rsa2048 root`: the first word is the type."""
    kind = key.split()[0]
    if kind == 'rsa512':  # current releases of `cryptography` read so short a key, but do not generate one
        return serialization.load_pem_private_key(subprocess.check_output(['openssl', 'genrsa', '512'], stderr=subprocess.DEVNULL), None)
    if kind.startswith('rsa'):
        return rsa.generate_private_key(65537, int(kind[3:]))
    if kind == 'dsa':
        return dsa.generate_private_key(1024)
    if kind.startswith('ed'):
        return ed25519.Ed25519PrivateKey.generate() if kind == 'ed25519' else ed448.Ed448PrivateKey.generate()
    curves: dict[str, Any] = {'p224': ec.SECP224R1, 'p256': ec.SECP256R1, 'p384': ec.SECP384R1, 'p521': ec.SECP521R1, 'k256': ec.SECP256K1,
                              'compressed': ec.SECP256R1}
    return ec.generate_private_key(curves[kind]())


def key_der(key: str, is_pkcs8: bool = True) -> bytes:
    form = serialization.PrivateFormat.PKCS8 if is_pkcs8 else serialization.PrivateFormat.TraditionalOpenSSL
    return bytes(private_key(key).private_bytes(serialization.Encoding.DER, form, serialization.NoEncryption()))


@functools.cache
def public_key(key: str) -> bytes:
    if key == 'huge':  # RSA of 8200 bits, without a private key
        return seq(seq(oid('1.2.840.113549.1.1.1'), NULL), tlv(3, b'\0', seq(integer(2 ** 8200 - 1), integer(65537))))
    public = private_key(key).public_key()
    if key.startswith('compressed'):
        point = public.public_bytes(serialization.Encoding.X962, serialization.PublicFormat.CompressedPoint)
        return seq(seq(oid('1.2.840.10045.2.1'), oid('1.2.840.10045.3.1.7')), tlv(3, b'\0', point))
    return bytes(public.public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo))


def signature_method(key: str, digest: str) -> tuple[bytes, list[Any]]:
    """The algorithm identifier and the arguments of sign(). `pss32` is PSS with SHA-256 and that salt size. A key that has no such
    algorithm uses its usual one."""
    if key.startswith('ed'):
        return seq(oid('1.3.101.112' if key.startswith('ed25519') else '1.3.101.113')), []
    if key.startswith('dsa'):
        return seq(oid('2.16.840.1.101.3.4.3.2')), [hashes.SHA256()]
    if not key.startswith('rsa'):
        arcs = {'sha1': '1', 'sha224': '3.1', 'sha256': '3.2', 'sha384': '3.3', 'sha512': '3.4'}
        digest = digest if digest in arcs else 'sha256'
        return seq(oid('1.2.840.10045.4.' + arcs[digest])), [ec.ECDSA(getattr(hashes, digest.upper())())]
    digest = 'sha256' if key.startswith('rsa512') else digest
    if digest.startswith('pss'):
        sha256, salt = seq(oid('2.16.840.1.101.3.4.2.1'), NULL), int(digest[3:])
        parameters = seq(tlv(0xa0, sha256), tlv(0xa1, seq(oid('1.2.840.113549.1.1.8'), sha256)), tlv(0xa2, integer(salt)))
        return seq(oid('1.2.840.113549.1.1.10'), parameters), [padding.PSS(padding.MGF1(hashes.SHA256()), salt), hashes.SHA256()]
    arc = {'md5': 4, 'sha1': 5, 'sha224': 14, 'sha256': 11, 'sha384': 12, 'sha512': 13}[digest]
    return seq(oid(f'1.2.840.113549.1.1.{arc}'), NULL), [padding.PKCS1v15(), getattr(hashes, digest.upper())()]


@dataclasses.dataclass(eq=False)
class Certificate:
    """Can be changed until `der` is first read."""
    common_name: str
    key: str
    issuer: 'Certificate | None' = None  # None: self-signed
    extensions: dict[str, Extension] = dataclasses.field(default_factory=dict)  # by OID; a duplicate has another key
    critical: frozenset[str] = frozenset()
    string_type: int = UTF8
    issuer_string_type: int | None = None  # None: as the issuer has it
    version: int = 3
    serial: int = 1000
    days: tuple[int, int] = (-1, 30)
    digest: str = 'sha256'
    signing_key: str | None = None  # None: the issuer's
    is_malformed: bool = False  # a server does not start with it in its CA file

    def add(self, *extensions: Extension, critical: bool = False) -> 'Certificate':
        self.extensions = {**self.extensions, **{one[0]: one for one in extensions}}
        self.critical |= {one[0] for one in extensions if critical}
        return self

    def copy(self, **changes: Any) -> 'Certificate':
        return dataclasses.replace(self, **{'serial': self.serial + 1, **changes})

    @functools.cached_property
    def der(self) -> bytes:
        issuer = self.issuer or self
        key = self.signing_key or issuer.key
        algorithm, arguments = signature_method(key, self.digest)
        extensions = [seq(oid(one), TRUE if one in self.critical else b'', tlv(4, value)) for one, value in self.extensions.values()]
        body = seq(tlv(0xa0, integer(self.version - 1)) if self.version > 1 else b'', integer(self.serial), algorithm,
                   name(issuer.common_name, self.issuer_string_type or issuer.string_type), seq(*map(date, self.days)),
                   name(self.common_name, self.string_type), public_key(self.key), tlv(0xa3, seq(*extensions)) if extensions else b'')
        return seq(body, algorithm, tlv(3, b'\0', private_key(key).sign(body, *arguments)))


def bundle(*certificates: Certificate) -> bytes:
    return b''.join(pem('CERTIFICATE', one.der) for one in certificates)


def crl(issuer: Certificate, *serials: int) -> bytes:
    algorithm, arguments = signature_method(issuer.key, 'sha256')
    entries = seq(*(seq(integer(serial), date(-1)) for serial in serials)) if serials else b''
    body = seq(integer(1), algorithm, name(issuer.common_name), date(-1), date(30), entries)
    return seq(body, algorithm, tlv(3, b'\0', private_key(issuer.key).sign(body, *arguments)))
