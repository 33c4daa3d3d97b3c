"""A connection that listens for notifications in a thread of its own."""

import selectors
import socket
import threading
import time
from contextlib import closing, suppress

import psycopg
from psycopg.conninfo import make_conninfo

HEARTBEAT_SECONDS = 5.0
TIMEOUT_SECONDS = 5.0  # for each answer
CONNECT_SECONDS = 5
FIRST_RETRY_SECONDS = 0.1
LONGEST_RETRY_SECONDS = 10.0

IS_WRITABLE = "select current_setting('transaction_read_only') = 'off'"
PROBE = (
    IS_WRITABLE + ", pg_backend_pid(), to_regproc('escapement.internal_poll_result') is not null"
)
# A frozen process would keep the server from cleaning its queue of notifications. The second
# setting ends the session if the server is already blocked in sending them.
LIMITS = (
    "set idle_session_timeout = {ms};"
    " select set_config('tcp_user_timeout', '{ms}', false) where version() like '%-linux%'"
)


class Listener:
    """Connects again after any failure, and never keeps the process alive.

    Its thread calls the methods that a subclass overrides.
    """

    def __init__(self, conninfo: str, channels: list[str]) -> None:
        self.listening = False
        self._conninfo = make_conninfo(
            conninfo,
            connect_timeout=CONNECT_SECONDS,
            client_encoding="UTF8",
            fallback_application_name="escapement-listener",
        )
        self._channels = channels
        self._stopped = threading.Event()
        self._alarm: socket.socket | None = None  # ends the thread's wait for the server
        self._retry = FIRST_RETRY_SECONDS
        self._reported = False

    def notified(self, channel: str, words: list[str]) -> None:
        raise NotImplementedError

    def connected(self) -> None:
        """After each new connection. Notifications before it are lost."""
        raise NotImplementedError

    def failed(self, error: Exception) -> None:
        """Once for each outage."""

    def recovered(self) -> None:
        """After an outage, when a new connection has answered a heartbeat."""

    def pooled(self) -> None:
        """The address is a pooler's, so the listener has ended."""

    def is_needed(self) -> bool:
        """Asked after each heartbeat and failure. False ends the listener."""
        return True

    def start(self) -> None:
        try:
            threading.Thread(target=self._run, name="escapement-listener", daemon=True).start()
        except RuntimeError as error:  # the system has no more threads, or the interpreter ends
            self.failed(error)

    def stop(self) -> None:
        """Doesn't wait for the thread, which may be connecting."""
        self._stopped.set()
        with suppress(OSError):
            if self._alarm:
                self._alarm.send(b"!")

    def _run(self) -> None:
        while True:
            try:
                return self._connect()
            except Exception as error:  # noqa: BLE001 - polls go on, whatever it is
                if not self._reported and not self._stopped.is_set():
                    self.failed(error)
                self._reported = True
            finally:
                self.listening = False
            if self._stopped.wait(self._retry) or not self.is_needed():
                return None
            self._retry = min(2 * self._retry, LONGEST_RETRY_SECONDS)

    def _connect(self) -> None:
        """Returns if there is no reason to connect again."""
        alarmed, self._alarm = socket.socketpair()
        with (
            alarmed,
            self._alarm,
            selectors.DefaultSelector() as self._selector,
            closing(psycopg.connect(self._conninfo)) as connection,
        ):
            # Before psycopg 3.2, only libpq's calls can wait for notifications with a timeout.
            self._server = connection.pgconn
            self._selector.register(alarmed, selectors.EVENT_READ)
            self._selector.register(self._server.socket, selectors.EVENT_READ)
            self._listen()

    def _listen(self) -> None:
        _, pid, notifies = self._ask(PROBE)
        if int(pid) != self._server.backend_pid:
            return self.pooled()
        if notifies != b"t":
            raise ConnectionError("this ledger sends no wake-ups; run escapement migrate")
        limits = LIMITS.format(ms=round(6 * HEARTBEAT_SECONDS * 1000))
        self._execute(";".join([limits, *(f"listen {name}" for name in self._channels)]))
        self.listening = True
        self.connected()
        while True:
            heartbeat_at = time.monotonic() + HEARTBEAT_SECONDS
            while self._receive(heartbeat_at):
                pass
            self._ask(IS_WRITABLE)
            if self._reported:
                self.recovered()
            # Only now, so that a server that ends each new session is not asked in a tight loop.
            self._retry, self._reported = FIRST_RETRY_SECONDS, False
            if not self.is_needed():
                return None

    def _ask(self, query: str) -> list[bytes]:
        (result,) = self._execute(query)
        row = [result.get_value(0, column) or b"" for column in range(result.nfields)]
        # A standby refuses to listen, and on a former primary nothing notifies.
        if row[0] != b"t":
            raise ConnectionError("the server is read-only")
        return row

    def _execute(self, statements: str) -> list[psycopg.pq.abc.PGresult]:
        deadline = time.monotonic() + TIMEOUT_SECONDS
        results: list[psycopg.pq.abc.PGresult] = []
        self._server.send_query(statements.encode())
        while True:
            while self._server.is_busy():
                if not self._receive(deadline):
                    raise TimeoutError("the server doesn't answer")
            if (result := self._server.get_result()) is None:
                self._deliver()
                return results
            if result.status == psycopg.pq.ExecStatus.FATAL_ERROR:
                raise psycopg.errors.error_from_result(result)
            results.append(result)

    def _receive(self, deadline: float) -> bool:
        """Waits for anything from the server. Returns False if the deadline has passed."""
        left = deadline - time.monotonic()
        if left > 0 and not self._stopped.is_set():
            self._selector.select(left)
        if self._stopped.is_set():
            raise InterruptedError
        self._server.consume_input()
        self._deliver()
        return left > 0

    def _deliver(self) -> None:
        while notification := self._server.notifies():
            words = notification.extra.decode(errors="replace").split(" ")
            self.notified(notification.relname.decode(), words)
