"""Reads one stream on a thread, and resumes it on another member after a failure, by the rules of core/service/client/stream_client.cc.

Invariant: each attempt continues behind the last message received. For a cursor it has that message's position. A live query begins again
with a linearizable read, so it cannot go back. A member of a restored cluster refuses to resume either.

A quiet stream looks like a member that hangs, so a second thread then calls the member's health service.
"""
import copy
import os
import queue
import threading
import time
from collections.abc import Callable, Sequence
from typing import Any

import grpc
from google.protobuf.message import DecodeError, Message

from ._connection import Connection, Outcome
from ._error import Error, failure
from ._failover import Failover
from ._options import Member, Metadata

# The reader probes a member after this many seconds of silence, and leaves it if the probe takes as long again.
PROBE_INTERVAL = 4.0
# Beyond this many unread messages, gRPC's flow control holds the member back.
_UNREAD_MAX = 16


def _copy_position(response: Message, request: Message, name: str) -> None:
    source, target = (message.DESCRIPTOR.fields_by_name.get(name) for message in (response, request))
    if source is None or target is None or source.type != target.type:
        raise failure(grpc.StatusCode.INTERNAL, "the stream's messages do not fit this program's .proto file; use the service's")
    request.ClearField(name)
    if any(field.name == name for field, _ in response.ListFields()):
        if source.message_type is None:
            setattr(request, name, getattr(response, name))
        else:
            getattr(request, name).SetInParent()
            getattr(request, name).MergeFrom(getattr(response, name))


class StreamReader:
    def __init__(self, members: Sequence[Member], path: str, request: Message, parse: Callable[[bytes], Any],
                 metadata: Callable[[], Metadata]) -> None:
        self.pid = os.getpid()
        self.last_failure = ''  # empty while a member serves the stream
        self._failover = Failover(members)
        self._path = path
        self._request = copy.deepcopy(request)
        self._parse = parse
        self._current_metadata = metadata
        self._metadata = metadata()
        # After the messages comes an exception, or None for the status OK.
        self._items: queue.SimpleQueue[Message | Exception | None] = queue.SimpleQueue()
        self._has_room = threading.Event()
        self._closed = threading.Event()
        self._call: Any = None  # grpcio's
        self._last_message: bytes | None = None
        self._position_field: str | None = None  # set for a cursor
        self._history = ''  # the last member's `lockstep-position`
        self._heard_at = 0.0
        self._is_silent = False  # The watchdog has cancelled the call.

    def start(self) -> None:
        threading.Thread(target=self._run, name='lockstep stream', daemon=True).start()

    def take(self, timeout: float | None) -> Message | Exception | None:
        """Raises queue.Empty after the timeout."""
        item = self._items.get(timeout=timeout)
        if not self._has_room.is_set() and self._items.qsize() <= _UNREAD_MAX // 2:
            self._has_room.set()
        return item

    def close(self) -> None:
        """Any thread may call this. It does not wait for the reader. A forked child must not touch its parent's connection."""
        if self.pid != os.getpid():
            return
        self._closed.set()
        self._items.put(None)
        self._has_room.set()
        if call := self._call:
            call.cancel()

    def _run(self) -> None:
        try:
            while not self._closed.is_set() and (reason := self._attempt()):
                self.last_failure = f'{self._failover.member.endpoint}: {reason}'
                self._closed.wait(self._failover.on_failure())
            self._items.put(None)
        except Exception as error:  # The consumer raises it, and would otherwise wait for ever.
            self._items.put(error)

    def _attempt(self) -> str:
        """Returns why another member should be tried, or an empty string at the end. Raises the stream's error."""
        try:
            connection = Connection(self._failover.member)
        except OSError as error:
            return f'cannot connect: {error}'
        try:
            probe = connection.probe(self._failover.connect_timeout)
            return self._read(connection) if probe.outcome is Outcome.RESULT else f'cannot connect: {probe.error}'
        finally:
            connection.close()

    def _read(self, connection: Connection) -> str:
        if self._position_field is not None and self._last_message is not None:
            _copy_position(self._parse(self._last_message), self._request, self._position_field)
        history = (('lockstep-position', self._history),) if self._history else ()
        call = self._call = connection.open_stream(self._path, self._request.SerializeToString(), (*self._metadata, *history))
        if self._closed.is_set():
            return ''  # close() may have missed this call.
        self._heard_at, self._is_silent = time.monotonic(), False
        ended = threading.Event()
        threading.Thread(target=self._watch, args=(connection, call, ended), name='lockstep stream watchdog', daemon=True).start()
        try:
            for message in call:
                if self._last_message is None:
                    self._position_field = dict(call.initial_metadata()).get('lockstep-cursor')
                self._on_message(message)
                if self._closed.is_set():
                    break
            return ''
        except Error:
            raise
        except grpc.RpcError as failed:
            self._history = dict(call.initial_metadata() or ()).get('lockstep-position', self._history)
            if self._is_silent:
                return 'no response'
            attempt = connection.stream_failed(failed)
            if failed.code() == grpc.StatusCode.UNAUTHENTICATED and self._current_metadata() != self._metadata:
                self._metadata = self._current_metadata()
            elif attempt.outcome is Outcome.RESULT and attempt.error:
                raise attempt.error from None
            return str(attempt.error)
        finally:
            ended.set()

    def _on_message(self, message: bytes) -> None:
        self._on_sign_of_life()
        # A resumed live query begins with its current response, which the client may have already.
        if self._position_field is None and message == self._last_message:
            return
        try:
            response = self._parse(message)
        except DecodeError as error:
            raise failure(grpc.StatusCode.INTERNAL, f'a message of the stream is not valid: {error}') from None
        if self._position_field is not None and self._last_message is None:
            _copy_position(response, self._request, self._position_field)  # It checks the types.
        self._last_message = message
        self._items.put(response)
        if self._items.qsize() >= _UNREAD_MAX:
            self._wait_for_room()

    def _wait_for_room(self) -> None:
        self._has_room.clear()
        if self._items.qsize() >= _UNREAD_MAX and not self._closed.is_set():
            self._has_room.wait()

    def _on_sign_of_life(self) -> None:
        self._failover.forget_failures()
        self.last_failure = ''
        self._heard_at = time.monotonic()

    def _watch(self, connection: Connection, call: Any, ended: threading.Event) -> None:
        while not ended.wait(self._heard_at + PROBE_INTERVAL - time.monotonic()):
            if time.monotonic() < self._heard_at + PROBE_INTERVAL:
                continue
            try:
                probe = connection.probe(PROBE_INTERVAL)
            except ValueError:
                return  # The reader has closed the connection.
            if ended.is_set():
                return
            if probe.outcome is Outcome.TIMED_OUT:
                self._is_silent = True
                call.cancel()
                return
            # A failed connection also ends the stream's own call.
            self._heard_at = time.monotonic()
            if probe.error is None:
                self._on_sign_of_life()
