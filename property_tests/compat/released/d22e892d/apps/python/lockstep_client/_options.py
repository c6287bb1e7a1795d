"""Checks the endpoints, certificate files and metadata that the user gives to a client."""
import os
import re
import ssl
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import grpc

from ._error import bad_use

File = str | os.PathLike[str] | None
Metadata = tuple[tuple[str, str], ...]

_ADDRESS = re.compile(r'(?:(https?)://)?((?:[\w.-]+|\[[\w:.%]+\]):(\d{1,5}))/?', re.ASCII)
_SOCKET = re.compile(r'(unixs?)://(.+)')
_METADATA_VALUE_BYTES_MAX = 16 << 10


@dataclass(frozen=True)
class TlsFiles:
    ca: File
    cert: File
    key: File

    def check(self) -> None:
        """grpcio reports a bad file only as a failed connection, so OpenSSL reads the files first."""
        if bool(self.cert) != bool(self.key):
            raise bad_use('a client certificate and its key must be given together')
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        try:
            if self.ca:
                context.load_verify_locations(self.ca)
        except OSError as error:
            raise bad_use(f'cannot read a PEM certificate from {self.ca}: {error}') from None
        try:
            if self.cert:
                context.load_cert_chain(self.cert, self.key, password='')
        except OSError as error:
            raise bad_use(f'cannot read a PEM certificate from {self.cert} and its unencrypted key from {self.key}: {error}') from None

    def credentials(self) -> grpc.ChannelCredentials:
        """Reads the files again, so that a replaced one takes effect for the next connection. Raises OSError."""
        ca, key, cert = (Path(file).read_bytes() if file else None
                         for file in (self.ca or ssl.get_default_verify_paths().cafile, self.key, self.cert))
        if key == b'' or cert == b'':
            raise OSError(f'{self.cert} or {self.key} is empty')
        return grpc.ssl_channel_credentials(ca, key, cert)


@dataclass(frozen=True)
class Member:
    endpoint: str  # as the user wrote it
    target: str  # in gRPC's syntax
    tls: TlsFiles | None


def parse_endpoints(endpoints: Sequence[str], files: TlsFiles) -> list[Member]:
    if isinstance(endpoints, str) or not endpoints:
        raise bad_use('the client needs a list of endpoints, such as ["http://localhost:2379"]')
    files.check()
    return [_parse_endpoint(endpoint, files) for endpoint in endpoints]


def _parse_endpoint(endpoint: str, files: TlsFiles) -> Member:
    has_files = bool(files.ca or files.cert)
    if socket := _SOCKET.fullmatch(endpoint):
        return Member(endpoint, 'unix:' + os.path.abspath(socket[2]), files if has_files or socket[1] == 'unixs' else None)
    address = _ADDRESS.fullmatch(endpoint)
    if not address or not 0 < int(address[3]) < 65536:
        raise bad_use(f'an endpoint must be https://HOST:PORT, http://HOST:PORT or HOST:PORT, not "{endpoint}"')
    if has_files and address[1] == 'http':
        raise bad_use(f'{endpoint} would not use TLS although certificate files are given; write https://, or omit the files')
    return Member(endpoint, 'dns:///' + address[2], files if has_files or address[1] == 'https' else None)


def check_metadata(name: str, value: str) -> None:
    """The error never shows the value, which may be a credential."""
    subject = f'the metadata "{name}"'
    if not re.fullmatch(r'[a-z0-9_.-]+', name):
        raise bad_use(f'{subject} needs a name of lower-case letters, digits and `-`')
    if name.startswith(('grpc-', 'lockstep-')) or name.endswith('-bin'):
        raise bad_use(f'{subject} has a reserved prefix or suffix; choose another name')
    if not re.fullmatch(r'[ -~]*', value) or value != value.strip() or len(value) > _METADATA_VALUE_BYTES_MAX:
        raise bad_use(f'{subject} needs a value of up to 16 KiB of printable ASCII; remove any newline or space at its ends')
