"""The one exception that the client raises."""
import grpc


class Error(grpc.RpcError):  # type: ignore[misc]
    """A handler's error, unchanged, or an error of the client or the framework. It has the accessors of grpcio's errors."""

    def __init__(self, code: grpc.StatusCode, details: str) -> None:
        super().__init__(code, details)

    def code(self) -> grpc.StatusCode:
        return self.args[0]

    def details(self) -> str:
        return str(self.args[1])

    def __str__(self) -> str:
        return f'{self.code().name}: {self.details()}'


def failure(code: grpc.StatusCode, text: str) -> Error:
    """The prefix distinguishes the client's errors from a handler's."""
    return Error(code, 'lockstep: ' + text)


def bad_use(text: str) -> Error:
    return failure(grpc.StatusCode.INVALID_ARGUMENT, text)
