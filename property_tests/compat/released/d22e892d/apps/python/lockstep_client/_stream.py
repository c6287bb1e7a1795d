"""The messages of a streaming method, as Client.stream() returns them."""
import os
import queue
import threading
import weakref
from typing import Generic, TypeVar, cast

from google.protobuf.message import Message
from grpc import StatusCode

from ._error import failure
from ._stream_reader import StreamReader

Response = TypeVar('Response', bound=Message)


class Stream(Generic[Response]):
    """An iterator of messages, which one thread at a time may read.

    If its member fails, the stream continues on another one. A cursor then neither misses nor repeats a message, and a live query never
    goes back to an older response.
    """

    def __init__(self, reader: StreamReader) -> None:
        self._reader = reader
        self._has_started = False
        self._has_ended = False
        self._error: Exception | None = None
        # The reader's threads do not refer to this object, so a stream that the program drops is closed.
        self._close_reader = weakref.finalize(self, reader.close)

    def next(self, timeout: float | None = None) -> Response | None:
        """Waits for the next message; the first call starts the stream. Returns None if a cursor has reached its end, or after close().

        Raises the handler's error, or DEADLINE_EXCEEDED after `timeout` seconds. After a timeout you may call it again.
        """
        if self._reader.pid != os.getpid():
            raise failure(StatusCode.FAILED_PRECONDITION, 'the stream belongs to the parent process; open another after fork()')
        if not self._has_ended:
            item = self._take(timeout)
            if isinstance(item, Message):
                return cast(Response, item)
            self._has_ended, self._error = True, item
        if self._error:
            raise self._error
        return None

    def close(self) -> None:
        """Ends the stream. Any thread may call this, also while another one waits for a message."""
        self._has_ended = True
        self._close_reader()

    def _take(self, timeout: float | None) -> Message | Exception | None:
        if not self._has_started:
            self._has_started = True
            self._reader.start()
        try:
            return self._reader.take(None if timeout is None or timeout > threading.TIMEOUT_MAX else max(timeout, 0))
        except queue.Empty:
            last = self._reader.last_failure
            raise failure(StatusCode.DEADLINE_EXCEEDED, 'no message has arrived' + (last and f'; the last failure was {last}')) from None

    def __iter__(self) -> 'Stream[Response]':
        return self

    def __next__(self) -> Response:
        message = self.next()
        if message is None:
            raise StopIteration
        return message

    def __enter__(self) -> 'Stream[Response]':
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
