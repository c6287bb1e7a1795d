"""A connection to one member. It makes single attempts, and decides whether another attempt may succeed.

A handler may return any code, so only the text shows that the framework or grpcio made an error.
"""
import enum
import re
import time
from dataclasses import dataclass
from typing import Any

import grpc
from grpc import StatusCode

from ._error import Error
from ._failover import CONNECT_TIMEOUT, RETRY_PAUSE
from ._options import Member, Metadata

# The rows of is_retryable() in core/service/client/failover.cc that a member sends. A test compares the two.
RETRYABLE = (
    (StatusCode.UNAVAILABLE, 'lockstep: '),
    (StatusCode.RESOURCE_EXHAUSTED, 'lockstep: this member is overloaded'),
    (StatusCode.UNAVAILABLE, 'the server is restarting'),
    (StatusCode.DEADLINE_EXCEEDED, 'grpc: request timed out'),
)

# The other rows describe a broken connection or stream. These are grpcio's words for them, whose codes differ between its releases.
_NOT_CONNECTED = re.compile(r'failed to connect to all addresses|DNS resolution failed|errors resolving')
_BROKEN = re.compile(r'Socket closed|Stream removed|Transport closed|GOAWAY received|Received RST_STREAM|Received http2 header with status'
                     r'|recvmsg|sendmsg|Connection reset by peer|Connection timed out|Broken pipe|End of TCP stream|Secure read failed')
_BROKEN_CODES = (StatusCode.UNKNOWN, StatusCode.CANCELLED, StatusCode.INTERNAL, StatusCode.RESOURCE_EXHAUSTED)

_CHANNEL_OPTIONS = (
    ('grpc.use_local_subchannel_pool', 1),  # A new channel must not inherit a connection that hangs, or its backoff.
    ('grpc.enable_retries', 0),
    ('grpc.enable_http_proxy', 0),
    ('grpc.service_config_disable_resolution', 1),
    ('grpc.max_receive_message_length', -1),
    ('grpc.max_metadata_size', 1 << 20),  # It includes the message of a handler's error.
)


class Outcome(enum.Enum):
    RESULT = enum.auto()  # the response, or an error that another attempt would get too
    NOT_SENT = enum.auto()
    RETRYABLE = enum.auto()  # The attempt may have had an effect.
    TIMED_OUT = enum.auto()  # Likewise.


@dataclass(frozen=True)
class Attempt:
    outcome: Outcome
    error: Error | None = None
    response: bytes = b''
    metadata: Metadata = ()


def _is_marked(metadata: Metadata) -> bool:
    """Whether a member has sent this error, and no proxy."""
    return any(name == 'lockstep-origin' for name, _ in metadata)


def _outcome_of(error: Error, metadata: Metadata, deadline: float) -> Outcome:
    code, text = error.code(), error.details()
    if any(code == known and text.startswith(prefix) for known, prefix in RETRYABLE):
        return Outcome.RETRYABLE
    if code == StatusCode.DEADLINE_EXCEEDED:
        # Either the member or grpcio notices the deadline first. A handler's error with this code arrives earlier.
        has_timed_out = text == 'context deadline exceeded' or time.monotonic() + RETRY_PAUSE >= deadline
        return Outcome.TIMED_OUT if has_timed_out else Outcome.RESULT
    if _is_marked(metadata):
        return Outcome.RESULT
    if code == StatusCode.UNAVAILABLE:  # from grpcio or from a proxy
        return Outcome.NOT_SENT if _NOT_CONNECTED.match(text) else Outcome.RETRYABLE
    return Outcome.RETRYABLE if code in _BROKEN_CODES and _BROKEN.match(text) else Outcome.RESULT


def _metadata_of(call: Any) -> Metadata:
    return (*(call.initial_metadata() or ()), *(call.trailing_metadata() or ()))


def _failed_attempt(failed: Any, deadline: float) -> Attempt:
    error, metadata = Error(failed.code(), failed.details() or ''), _metadata_of(failed)
    return Attempt(_outcome_of(error, metadata, deadline), error, metadata=metadata)


class Connection:
    def __init__(self, member: Member) -> None:
        """Raises OSError if a certificate file cannot be read."""
        # grpcio would take a socket's path for the name in the certificate.
        authority = [('grpc.default_authority', 'localhost')] if member.target.startswith('unix:') else []
        options = (*_CHANNEL_OPTIONS, *authority)
        if member.tls:
            self._channel = grpc.secure_channel(member.target, member.tls.credentials(), options)
        else:
            self._channel = grpc.insecure_channel(member.target, options)

    def close(self) -> None:
        self._channel.close()

    def probe(self, timeout: float) -> Attempt:
        """Calls the health service, which needs no credentials. The outcome is RESULT if the member responds, with any status."""
        attempt = self.unary('/grpc.health.v1.Health/Check', b'', (), timeout)
        error = attempt.error
        if error is None or attempt.outcome is Outcome.TIMED_OUT:
            return attempt
        is_broken = error.code() == StatusCode.UNAVAILABLE or attempt.outcome is not Outcome.RESULT
        return Attempt(Outcome.NOT_SENT if is_broken else Outcome.RESULT, error)

    def unary(self, path: str, request: bytes, metadata: Metadata, timeout: float) -> Attempt:
        deadline = time.monotonic() + timeout
        limit = timeout if timeout < 1e8 else None  # grpcio's deadlines overflow.
        try:
            response, call = self._channel.unary_unary(path).with_call(request, metadata=metadata, timeout=limit)
        except grpc.RpcError as failed:
            return _failed_attempt(failed, deadline)
        return Attempt(Outcome.RESULT, response=response or b'', metadata=_metadata_of(call))

    def open_stream(self, path: str, request: bytes, metadata: Metadata) -> Any:
        """Returns grpcio's iterator of serialized messages."""
        return self._channel.unary_stream(path)(request, metadata=metadata)

    def stream_failed(self, failed: Any) -> Attempt:
        """`failed` is the exception of such an iterator."""
        return _failed_attempt(failed, time.monotonic() + CONNECT_TIMEOUT)
