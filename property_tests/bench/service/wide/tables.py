"""The groups of wide.py that measure large tables, mostly against SQLite."""
import contextlib
import random
import shutil
import sqlite3
import threading
import time
from pathlib import Path

from property_tests.bench.service.wide.servers import (LOCKSTEP, ROWS_PER_WRITE, SHOP, SHOPD, TIMEOUT_SECONDS, PlainSqlite, Server, compare,
                                                       cost, cost_of_command, cost_of_sql, print_row, query, settle, started)
from property_tests.process.service.rig import wait_until

SIZES = (100_000, 0), (1_000_000, 0), (100_000, 900)  # rows, and their padding
SCANS = {'consecutive keys': ('CONSECUTIVE', 'UP'), 'consecutive keys, reversed': ('CONSECUTIVE', 'DOWN'), 'random keys': ('RANDOM', 'UP'),
         'an index': ('INDEXED', 'BY_CENTS')}
LONG_SCAN_ROWS = 100_000


def compare_scans(server: Server, plain: PlainSqlite, name: str, method: str, queries: list[dict[str, object]]) -> None:
    connection = server.connect()
    rows = sum(server.count(method, **fields) for fields in queries)  # This also warms the member up.
    requests = [query(**fields) for fields in queries]

    def scan() -> None:
        for request in requests:
            assert connection.call(SHOP + method, request)
    compare(name, lambda: cost(server.pid, scan) / rows, lambda: plain.per_row('Scan', queries, warm_ups=1), 'SQLite')


def scans() -> None:
    """Per row. Each scan has run before, so its pages are at least in the kernel's cache."""
    for size, padding in SIZES:
        with started() as server:
            plain = PlainSqlite(server)
            for table in 'CONSECUTIVE', 'RANDOM', 'INDEXED':
                server.write('Fill', size, table=table, padding=padding)
                plain.fill(size, table=table, padding=padding)
            server.restart()
            for label, (table, way) in SCANS.items():
                keys_end = {'CONSECUTIVE': size, 'RANDOM': 2**63, 'INDEXED': 1_000_000}[table]
                places = random.Random(size)
                short = [{'table': table, 'way': way, 'count': 100, 'first': places.randrange(keys_end)} for _ in range(200)]
                long = [{'table': table, 'way': way, 'count': LONG_SCAN_ROWS, 'first': keys_end if way == 'DOWN' else 0}]
                of = f'of {size} rows of {100 + padding} bytes, {label}'
                compare_scans(server, plain, f'scan of 100 {of}', 'Scan', short)
                compare_scans(server, plain, f'scan of {LONG_SCAN_ROWS} {of}', 'Scan', long)
                compare_scans(server, plain, f'long read of {LONG_SCAN_ROWS} {of}', 'LongScan', long)


def cost_of_release(server: Server, release: str, table: str, rows: int) -> float:
    """Releases version 2 on a copy of the data, and waits until it has filled the table `added`."""
    def finish() -> None:
        cost_of_command(LOCKSTEP, 'upgrade', 'finalize', '--endpoints', server.data)
        wait_until(lambda: server.metric('m0', 'lockstep_service_table_rows{table="added"}') == rows, 'the fill', TIMEOUT_SECONDS,
                   interval=0.3)

    server.stop()
    kept = shutil.copytree(server.data, Path(server.directory, 'kept'), ignore=shutil.ignore_patterns('*.sock'))
    server.restart(SHOP_RELEASE=release, SHOP_TABLE=table)
    seconds = cost(server.pid, finish, writes=True)
    server.stop()
    shutil.rmtree(server.data)
    kept.rename(server.data)
    return seconds


def releases() -> None:
    """Per row."""
    for size in 50_000, 500_000:
        for table in 'CONSECUTIVE', 'RANDOM':
            with started() as server:
                plain = PlainSqlite(server)
                server.write('Fill', size, table=table)
                plain.fill(size, table=table)
                settle(server.pid)
                of = f'of {size} rows, {table.lower()} keys'
                print_row(f'index fill {of}', cost_of_release(server, 'index', table, size) / size,
                          cost_of_sql(plain.path, f'CREATE INDEX by_customer ON {table} (substr(value, 14, 14))') / size, 'CREATE INDEX')
                print_row(f'migration {of}', cost_of_release(server, 'copy', table, size) / size,
                          plain.per_row('Copy', [{'table': table, 'count': ROWS_PER_WRITE}]), 'SQLite, the same loop')


def dumps() -> None:
    """Per row, from a backup."""
    for size, padding in SIZES:
        for table in 'CONSECUTIVE', 'RANDOM':
            with started() as server:
                server.write('Fill', size, table=table, padding=padding)
                backup, dumped = Path(server.directory, 'backup'), Path(server.directory, 'dumped.db')
                cost_of_command(LOCKSTEP, 'snapshot', 'save', backup, '--endpoints', server.data, '--command-timeout', '20m')
                server.stop()
                to_sqlite = cost_of_command(SHOPD, 'dump', backup, '--sqlite', dumped)
                with contextlib.closing(sqlite3.connect(dumped)) as database:
                    columns = ', '.join(f'\'{name}\', "{name}"' for _, name, *_ in database.execute(f'PRAGMA table_info({table})'))
                of = f'of {size} rows of {100 + padding} bytes, {table.lower()} keys'
                print_row(f'dump {of}', cost_of_command(SHOPD, 'dump', backup) / size,
                          cost_of_sql(dumped, f'SELECT sum(length(json_object({columns}))) FROM {table}') / size, "SQLite's json_object()")
                print_row(f'dump --sqlite {of}', to_sqlite / size,
                          cost_of_sql(dumped, f'CREATE TABLE copy AS SELECT * FROM {table}') / size, 'SQLite copies that table')


def p99_of_cached_reads(server: Server) -> float:
    connection, latencies = server.connect(), []
    for _ in range(3000):
        began = time.monotonic()
        assert connection.call(SHOP + 'Get', query(table='RANDOM'))
        latencies.append(time.monotonic() - began)
        time.sleep(0.001)
    return sorted(latencies)[len(latencies) * 99 // 100]


def cold() -> None:
    """The p99 of the latency, and not the CPU time. Each read of the disk takes 5 ms."""
    with started() as server:
        server.write('Fill', 1_000_000, table='RANDOM')
        flag = Path(server.directory, 'slow')
        server.restart(LD_PRELOAD=str(SHOPD.with_name('libslow_disk.so')), SLOW_DISK_FLAG=str(flag))
        server.call('Get', query(table='RANDOM'))
        flag.touch()
        alone = p99_of_cached_reads(server)
        is_over, durations = threading.Event(), []

        def scan() -> None:
            connection = server.connect()
            while not is_over.is_set():
                began = time.monotonic()
                assert connection.call(SHOP + 'Scan', query(table='RANDOM', first=random.randrange(2**63), count=100))
                durations.append(time.monotonic() - began)
        scanner = threading.Thread(target=scan)
        scanner.start()
        beside = p99_of_cached_reads(server)
        is_over.set()
        scanner.join()
        assert min(durations) > 0.005, 'a scan has not waited for the disk'
        print_row(f'p99 of cached reads beside {len(durations)} cold scans of 100 rows', beside, alone, 'alone')
