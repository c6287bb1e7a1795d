"""Makes unary calls on serialized messages, by the rules of core/service/client/client.cc.

It tries one member after the other until one responds. Every attempt of a call carries the same session and sequence number, so a write
takes effect at most once, and the caller gets its first response. It does not know which methods are writes: members ignore the session on
reads. An exception such as KeyboardInterrupt may end a call anywhere, because the next call has a higher number.
"""
import re
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from google.protobuf.message import DecodeError
from google.protobuf.unknown_fields import UnknownFieldSet
from google.protobuf.wrappers_pb2 import StringValue
from grpc import StatusCode

from ._connection import Attempt, Connection, Outcome
from ._error import Error, failure
from ._failover import RETRY_PAUSE, Failover
from ._options import Member, Metadata

# A call that waits looks like a member that hangs, so each attempt has a timeout, and the next one goes to the next member. Each attempt
# that times out doubles the timeout for the rest of the call. The attempts of a long read have no timeout.
ATTEMPT_TIMEOUT_MIN = 3.0
ATTEMPT_TIMEOUT_MAX = 12.0

# See core/service/protocol.cc.
SESSION_EXPIRED = 'lockstep: the session has expired, or this client did not open it; call lockstep.Sessions/Open for a new one'
FOREIGN_POSITION = ('lockstep: the position is from another cluster, or from before a restore; '
                    'drop what you have read, and call again without it')
ATTEMPT_TOO_BRIEF = 'lockstep: this is a long read; send it with its whole deadline, and without lockstep-brief'


@dataclass
class _Session:
    id: str
    timeout: float
    opened_at: float
    sequence: int = 0  # the sequence number of the latest call


@dataclass
class _Call:
    deadline: float
    attempt_began_at: float = 0
    attempt_timeout: float = ATTEMPT_TIMEOUT_MIN
    is_long: bool = False
    last_failure: str = ''

    def remaining(self) -> float:
        return max(self.deadline - time.monotonic(), 0)

    def pause(self, seconds: float) -> None:
        time.sleep(min(seconds, self.remaining()))

    def deadline_error(self, activity: str = '') -> Error:
        last = self.last_failure and f'; the last failure was {self.last_failure}'
        return failure(StatusCode.DEADLINE_EXCEEDED, f'the deadline passed{activity}{last}')


def _is_precondition(attempt: Attempt, text: str) -> bool:
    return attempt.error is not None and attempt.error.args == (StatusCode.FAILED_PRECONDITION, text)


def _response_of(attempt: Attempt) -> bytes:
    if attempt.error:
        raise attempt.error
    return attempt.response


def _parse_session(response: bytes, opened_at: float) -> _Session | None:
    """Reads a lockstep.OpenSessionResponse without generated code, which would clash with the user's own copy of it."""
    try:
        message = StringValue.FromString(response)
    except (DecodeError, UnicodeDecodeError):
        return None
    timeouts_ms = [field.data for field in UnknownFieldSet(message) if field.field_number == 2 and isinstance(field.data, int)]
    if not timeouts_ms or not re.fullmatch(r'[0-9a-f]{16}', message.value):
        return None
    return _Session(message.value, timeouts_ms[-1] / 1000, opened_at)


class Caller:
    """It makes one call at a time. Each deadline is a value of time.monotonic(), or infinite."""

    def __init__(self, members: Sequence[Member], metadata: Callable[[], Metadata]) -> None:
        self._failover = Failover(members)
        self._metadata = metadata  # called for each attempt
        self._connection: Connection | None = None  # to the current member
        self._has_responded = False  # on that connection
        self._silence = 0.0  # how long calls have waited for this member since its last response
        self._position = ''  # the position of the last response that had one
        self._session: _Session | None = None

    def call(self, path: str, request: bytes, deadline: float) -> bytes:
        call = self._begin(deadline)
        # A session that expires during a call can leave the outcome unknown, so each call starts with one that has half of its time left.
        # Reads do not extend a session, so its age counts from the opening. The old session is closed, so that a write that timed out
        # cannot take effect after later ones.
        if self._session and time.monotonic() - self._session.opened_at > self._session.timeout / 2:
            self._close_session(call)
        while True:
            session = self._session = self._session or self._open_session(call)
            session.sequence += 1
            headers = (('lockstep-session', session.id), ('lockstep-sequence', str(session.sequence)))
            attempt, is_in_doubt = self._until_result(call, path, request, headers)
            if not _is_precondition(attempt, SESSION_EXPIRED):
                return _response_of(attempt)
            self._session = None
            if is_in_doubt:
                return _response_of(attempt)
            call.last_failure = str(attempt.error)
            call.pause(RETRY_PAUSE)

    def call_stale(self, path: str, request: bytes, deadline: float) -> bytes:
        """It needs no session, which only a quorum could open."""
        position = (('lockstep-position', self._position),) if self._position else ()
        attempt, _ = self._until_result(self._begin(deadline), path, request, (('lockstep-stale', 'true'), *position))
        if _is_precondition(attempt, FOREIGN_POSITION):
            self._position = ''
        return _response_of(attempt)

    def close(self, deadline: float) -> None:
        try:
            self._close_session(self._begin(deadline))
        except Error:
            pass  # The session expires by itself.
        finally:
            self._disconnect()

    def _begin(self, deadline: float) -> _Call:
        self._failover.forget_failures()
        return _Call(deadline)

    def _open_session(self, call: _Call) -> _Session:
        attempt, _ = self._until_result(call, '/lockstep.Sessions/Open', b'', ())
        if attempt.error and attempt.error.code() != StatusCode.UNIMPLEMENTED:
            raise attempt.error
        if session := _parse_session(attempt.response, call.attempt_began_at):
            return session
        endpoint = self._failover.member.endpoint
        self._leave_member()
        raise failure(StatusCode.UNIMPLEMENTED, f'{endpoint} does not serve lockstep.Sessions; check the endpoint')

    def _close_session(self, call: _Call) -> None:
        if self._session:
            self._until_result(call, '/lockstep.Sessions/Close', StringValue(value=self._session.id).SerializeToString(), ())
            self._session = None

    def _until_result(self, call: _Call, path: str, request: bytes, headers: Metadata) -> tuple[Attempt, bool]:
        """Returns the last attempt, and whether an earlier one may have had an effect. Raises an error at the deadline."""
        is_in_doubt = False
        while call.remaining() > 0:
            call.attempt_began_at = time.monotonic()
            if not self._connect(call):
                continue
            attempt = self._send(call, path, request, headers)
            if not call.is_long and _is_precondition(attempt, ATTEMPT_TOO_BRIEF):
                call.is_long = True
                continue
            if attempt.outcome is Outcome.RESULT:
                self._silence = 0
                return attempt, is_in_doubt
            is_in_doubt = is_in_doubt or attempt.outcome is not Outcome.NOT_SENT
            if attempt.outcome is Outcome.TIMED_OUT:
                self._check_deadline(call, 'without a response from')
                call.attempt_timeout = min(call.attempt_timeout * 2, ATTEMPT_TIMEOUT_MAX)
                self._failover.forget_failures()
                self._retry(call, 'no response')
            else:
                self._retry(call, str(attempt.error))
        raise call.deadline_error()

    def _connect(self, call: _Call) -> bool:
        """No request is sent before the member has responded, so a failure to connect leaves no doubt."""
        if self._has_responded:
            return True
        try:
            self._connection = self._connection or Connection(self._failover.member)
        except OSError as error:
            self._retry(call, f'cannot connect: {error}')
            return False
        probe = self._connection.probe(min(self._failover.connect_timeout, call.remaining()))
        self._has_responded = probe.outcome is Outcome.RESULT
        if probe.outcome is Outcome.TIMED_OUT:
            self._check_deadline(call, 'while connecting to')
        if not self._has_responded:
            self._retry(call, f'cannot connect: {probe.error}')
        return self._has_responded

    def _send(self, call: _Call, path: str, request: bytes, headers: Metadata) -> Attempt:
        assert self._connection is not None
        timeout = call.attempt_timeout
        if self._session:
            timeout = min(timeout, max(self._session.timeout / 4, 1))  # The attempts of a waiting call keep its session alive.
        if call.is_long or call.remaining() <= timeout:
            timeout = call.remaining()
        else:
            headers += (('lockstep-brief', 'true'),)
        attempt = self._connection.unary(path, request, self._metadata() + headers, timeout)
        for name, value in attempt.metadata:
            # Calls follow each other, and none sees an older state than its predecessor.
            if name == 'lockstep-position' and re.fullmatch(r'[0-9a-f]+-[0-9]+', value):
                self._position = value
        return attempt

    def _check_deadline(self, call: _Call, activity: str) -> None:
        """Ends the call if it was its deadline that ended an attempt. The member's clock may reach that slightly before ours."""
        if call.remaining() > RETRY_PAUSE:
            return
        call.pause(RETRY_PAUSE)
        error = call.deadline_error(f' {activity} {self._failover.member.endpoint}')
        # Calls whose deadlines are shorter than an attempt must also leave a member that hangs.
        self._silence += time.monotonic() - call.attempt_began_at
        if self._silence >= ATTEMPT_TIMEOUT_MIN:
            self._leave_member()
        raise error

    def _retry(self, call: _Call, reason: str) -> None:
        call.last_failure = f'{self._failover.member.endpoint}: {reason}'
        self._disconnect()
        call.pause(self._failover.on_failure())

    def _leave_member(self) -> None:
        self._disconnect()
        self._failover.move_on()

    def _disconnect(self) -> None:
        self._has_responded = False
        self._silence = 0
        connection, self._connection = self._connection, None
        if connection:
            connection.close()
