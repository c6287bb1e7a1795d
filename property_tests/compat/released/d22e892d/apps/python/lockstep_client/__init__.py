"""A blocking client for any Lockstep service. docs/reference/python-client.md describes it."""
from ._client import Client
from ._error import Error
from ._stream import Stream

__all__ = ['Client', 'Error', 'Stream']
