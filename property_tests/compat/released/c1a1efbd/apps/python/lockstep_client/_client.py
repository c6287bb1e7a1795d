"""The client of one service. It checks each call against the service's descriptor, and keeps threads and forked processes apart."""
import contextlib
import os
import threading
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, TypeVar

from google.protobuf import descriptor_pb2, descriptor_pool
from google.protobuf.descriptor import ServiceDescriptor
from google.protobuf.message import DecodeError, Message
from grpc import StatusCode

from ._caller import Caller
from ._error import bad_use, failure
from ._options import File, TlsFiles, check_metadata, parse_endpoints
from ._stream import Response, Stream
from ._stream_reader import StreamReader

Stub = TypeVar('Stub')

_CLOSE_TIMEOUT = 0.5
# A forked child keeps its parent's callers here, because destroying one would close the parent's connection.
_inherited: list[Caller] = []


def _find_service(name: str) -> ServiceDescriptor:
    try:
        return descriptor_pool.Default().FindServiceByName(name)
    except KeyError:
        raise bad_use(f'this program has no service "{name}"; give the name with its package, and import its _pb2 module first') from None


class Client:
    """A call tries the members in turn until one responds, and retries within a session, so a write takes effect at most once.

    A client makes one call at a time, so give each thread its own. Any thread may make the next call; one that overlaps another call fails
    with FAILED_PRECONDITION. A client may stay idle for any time. After fork() the child gets a new session.
    """

    def __init__(self, service: str | ServiceDescriptor, endpoints: Sequence[str], *, ca_file: File = None, cert_file: File = None,
                 key_file: File = None, timeout: float = 10, metadata: Mapping[str, str] | None = None) -> None:
        """This does not connect. It raises INVALID_ARGUMENT for a bad option.

        service    The name in the .proto file with its package, or the service's descriptor.
        endpoints  Each is `https://HOST:PORT`, `http://HOST:PORT`, `unixs://PATH` or `unix://PATH`; or `HOST:PORT`, which uses TLS if a
                   file is given. The client starts with the first.
        *_file     PEM files. Without `ca_file` the system's CAs verify the members. A replaced file takes effect for the next connection.
        timeout    In seconds, for calls that have none of their own. It includes all retries, and may be `math.inf`.
        metadata   Sent with every call and stream, such as `{'authorization': 'Bearer ' + token}`.
        """
        self._service = _find_service(service) if isinstance(service, str) else service
        # Only this form says in every release of protobuf which methods stream.
        file = descriptor_pb2.FileDescriptorProto.FromString(self._service.file.serialized_pb)
        self._methods = {method.name: method for one in file.service if one.name == self._service.name for method in one.method}
        self._members = parse_endpoints(endpoints, TlsFiles(ca_file, cert_file, key_file))
        self._timeout = timeout
        self._metadata: dict[str, str] = {}
        for name, value in (metadata or {}).items():
            self.set_metadata(name, value)
        self._begin_in_this_process()

    def call(self, method: str, request: Message, response_type: type[Response], *, timeout: float | None = None) -> Response:
        """Returns the response. Raises Error with the handler's error unchanged, or with one of the client or the framework:

        INVALID_ARGUMENT     The method's name or the types are wrong, or the member rejected the request.
        DEADLINE_EXCEEDED    The timeout passed; the message has the last failure. A write may have taken effect, or may still take effect
                             before this client's next write.
        FAILED_PRECONDITION  The session expired during the call, after an attempt that may have taken effect.
        UNIMPLEMENTED        The member does not have the method, or not all members have it yet.

        An error that is not the handler's may follow an attempt with an unknown outcome, so it does not prove that a write had no effect.
        """
        return self._call(Caller.call, method, request, self._parser(method, response_type), timeout)

    def call_stale(self, method: str, request: Message, response_type: type[Response], *, timeout: float | None = None) -> Response:
        """A read that any member serves from its own state, even without a quorum, if the method allows that.

        The response may be old, but not older than an earlier response to this client. It fails once with FAILED_PRECONDITION if the
        cluster was restored from a backup.
        """
        return self._call(Caller.call_stale, method, request, self._parser(method, response_type), timeout)

    def stream(self, method: str, request: Message, response_type: type[Response]) -> Stream[Response]:
        """The stream has a connection of its own, so you may make calls meanwhile.

        It keeps the metadata that the client has now, until a member rejects that as UNAUTHENTICATED. It then resumes with the current one.
        """
        return self._stream(method, request, self._parser(method, response_type))

    def stub(self, stub_type: Callable[[Any], Stub]) -> Stub:
        """Returns an instance of a class from a _pb2_grpc module, whose methods do what call() and stream() do."""
        return stub_type(_StubChannel(self))

    def set_metadata(self, name: str, value: str) -> None:
        """Adds or replaces an item for all later attempts, for example to renew a token. Any thread may call this at any time."""
        check_metadata(name, value)
        self._metadata[name] = value

    def close(self) -> None:
        """Closes the connection and the session, and waits at most half a second for that. A later call opens them again."""
        with self._exclusive_caller() as caller:
            caller.close(time.monotonic() + _CLOSE_TIMEOUT)

    def __enter__(self) -> 'Client':
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _begin_in_this_process(self) -> None:
        metadata = self._metadata
        self._caller = Caller(self._members, lambda: tuple(metadata.copy().items()))
        self._busy = threading.Lock()
        self._pid = os.getpid()

    @contextlib.contextmanager
    def _exclusive_caller(self) -> Iterator[Caller]:
        if self._pid != os.getpid():
            _inherited.append(self._caller)
            self._begin_in_this_process()
        if not self._busy.acquire(blocking=False):
            raise failure(StatusCode.FAILED_PRECONDITION, 'the client is in another call; use one for each thread')
        try:
            yield self._caller
        finally:
            self._busy.release()

    def _call(self, how: Callable[[Caller, str, bytes, float], bytes], method: str, request: Message, parse: Callable[[bytes], Response],
              timeout: float | None) -> Response:
        path = self._checked_path(method, request, is_stream=False)
        deadline = time.monotonic() + (self._timeout if timeout is None else timeout)
        with self._exclusive_caller() as caller:
            response = how(caller, path, request.SerializeToString(), deadline)
        try:
            return parse(response)
        except DecodeError as error:
            raise failure(StatusCode.INTERNAL, f'the call succeeded, but its response is not valid: {error}') from None

    def _stream(self, method: str, request: Message, parse: Callable[[bytes], Response]) -> Stream[Response]:
        path = self._checked_path(method, request, is_stream=True)
        metadata = self._metadata
        return Stream(StreamReader(self._members, path, request, parse, lambda: tuple(metadata.copy().items())))

    def _find_method(self, name: str) -> Any:
        if name not in self._methods:
            raise bad_use(f'{self._service.full_name} has no method "{name}"; its methods are {", ".join(self._methods)}')
        return self._service.methods_by_name[name]

    def _parser(self, method: str, response_type: type[Response]) -> Callable[[bytes], Response]:
        expected = self._find_method(method).output_type.full_name
        if not (isinstance(response_type, type) and issubclass(response_type, Message) and response_type.DESCRIPTOR.full_name == expected):
            raise bad_use(f'{self._service.full_name}/{method} returns a {expected}; pass that class')
        parse: Callable[[bytes], Response] = response_type.FromString
        return parse

    def _checked_path(self, method: str, request: Message, is_stream: bool) -> str:
        expected = self._find_method(method).input_type.full_name
        label = f'{self._service.full_name}/{method}'
        if self._methods[method].client_streaming:
            raise bad_use(f'{label} takes a stream of requests, which this client cannot send')
        if self._methods[method].server_streaming != is_stream:
            raise bad_use(f'{label} is unary; use call()' if is_stream else f'{label} streams; use stream()')
        given = request.DESCRIPTOR.full_name if isinstance(request, Message) else type(request).__name__
        if given != expected:
            raise bad_use(f'{label} takes a {expected}, not a {given}')
        if not request.IsInitialized():
            raise bad_use(f'the request lacks required fields: {", ".join(request.FindInitializationErrors())}')
        return '/' + label


class _StubChannel:
    """The part of grpc.Channel that the constructor of a generated stub uses."""

    def __init__(self, client: Client) -> None:
        self._client = client

    def unary_unary(self, path: str, response_deserializer: Callable[[bytes], Message], **_: object) -> Callable[..., Message]:
        client, method = self._client, self._method_of(path)
        return lambda request, timeout=None: client._call(Caller.call, method, request, response_deserializer, timeout)

    def unary_stream(self, path: str, response_deserializer: Callable[[bytes], Message], **_: object) -> Callable[..., Stream[Message]]:
        client, method = self._client, self._method_of(path)
        return lambda request: client._stream(method, request, response_deserializer)

    # A call of such a method fails with the reason.
    stream_unary = stream_stream = unary_unary

    def _method_of(self, path: str) -> str:
        service, _, method = path[1:].partition('/')
        if service != self._client._service.full_name:
            raise bad_use(f'the stub is for {service}, but the client is for {self._client._service.full_name}')
        return method
