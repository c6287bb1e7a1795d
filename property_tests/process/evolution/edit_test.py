#!/usr/bin/python3
"""The command `edit` on a real member, as docs/operating/editing-rows.md describes it.

usage: edit_test.py PROFILESD LOCKSTEP KINDSD CATALOG
"""
import base64
import json
import sqlite3
import subprocess
import sys
import tempfile
import unittest
from contextlib import closing
from pathlib import Path

from property_tests.process.evolution.profiles_cluster import LOCKSTEP, ProfilesCluster, run, wait_until

KINDSD, CATALOG = (str(Path(argument).resolve()) for argument in sys.argv[3:5])


class EditTest(unittest.TestCase):
    def start(self, *flags: str, program: str = '') -> ProfilesCluster:
        self.cluster = ProfilesCluster(self.enterContext(tempfile.TemporaryDirectory()), 1, *flags)
        self.cluster.program = program or self.cluster.program
        self.enterContext(self.cluster).wait_until_ready()
        return self.cluster

    def dump(self, tables: str) -> str:
        return str(run(self.cluster.program, 'dump', '--endpoints', self.cluster.admin_endpoints, '--table', tables).stdout)

    def edit(self, text: str, *flags: str, code: int = 0, encoding: str = 'utf-8', endpoints: str = '') -> str:
        file = self.cluster.folder / 'rows.jsonl'
        file.write_text(text, encoding=encoding)
        done = run(self.cluster.program, 'edit', file, '--endpoints', endpoints or self.cluster.admin_endpoints, *flags)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return str(done.stdout + done.stderr)

    def apply(self, text: str, code: int = 0) -> str:
        return self.edit(text, *self.edit(text).split()[-3:], code=code)

    def test_a_row_changes_only_as_the_preview_has_seen_it(self) -> None:
        cluster = self.start('--enable-edit', '--enable-log-api')
        archive = cluster.folder / 'archive'
        follower = self.enterContext(subprocess.Popen([LOCKSTEP, 'archive', 'follow', archive, '--endpoints', cluster.admin_endpoints]))
        self.addCleanup(follower.kill)
        wait_until(lambda: run(cluster.program, 'archive', 'verify', archive).returncode == 0, 'a base')

        cluster.call('Put', count=7, name='anm')
        fixed = self.dump('users').replace('anm', 'ann')
        first_preview = self.edit(fixed).split()[-3:]
        self.assertIn('a line has no "expect"', self.edit(fixed, '--apply', code=1))
        cluster.call('Put', count=7, name='bob')
        self.assertIn('differ from that preview', self.edit(fixed, *first_preview, code=1))
        self.assertEqual(cluster.call('Get', count=7)['name'], 'bob')
        self.assertIn('changed 1 row', self.apply(fixed))
        self.assertEqual(self.dump('users,by_name'), '{"table":"by_name","key":["ann",7]}\n' + fixed)

        self.assertIn('line 1: the row is not what', self.edit('{"table":"count","value":5,"expect":2}', '--apply', code=1))
        self.edit('{"table":"count","value":5,"expect":1}', '--apply')
        wait_until(lambda: run(cluster.program, 'archive', 'list', archive).stdout.count('(edit)') == 2, 'both edits in the archive')

    def test_a_row_that_equals_its_line_by_chance_fails_its_expectation(self) -> None:
        cluster = self.start('--enable-edit')
        cluster.call('Put', count=7)
        count, notified = '{"table":"count","value":1,"expect":0}\n', '{"table":"notified","key":7,"expect":null}\n'
        self.assertIn('line 1: the row is not what the line expects', self.edit(count + notified, '--apply', code=1))
        self.assertEqual(self.dump('notified'), '')
        self.edit(notified, '--apply')
        self.assertIn('all rows are already as the file has them', self.edit(count + notified, '--apply'))

    def test_a_row_that_is_only_expected_is_part_of_the_edit(self) -> None:
        cluster = self.start('--enable-edit')
        cluster.call('Put', count=7)
        change = '{"table":"count","value":5,"expect":1}\n'
        absent = [json.dumps({'table': 'notified', 'key': key, 'erase': True, 'expect': None}) for key in range(100, 116)]
        self.assertNotEqual(self.edit(change + absent[0]).split()[-1], self.edit(change).split()[-1])
        self.assertNotIn('warning', self.edit(change + '\n'.join(absent[:15])))
        self.assertRegex(self.edit(change + '\n'.join(absent), '--apply'), 'warning: from line 17 on.*\nchanged 1 row')

    def test_a_row_with_an_any_equals_its_line(self) -> None:
        cluster = self.start('--enable-edit', program=CATALOG)
        extra = {'weight': 0, 'labels': {'tier': 'gold', 'bank': 'first'}, 'name': 'n', '@type': 'type.googleapis.com/catalog.Item'}
        for name in 'ab':
            self.assertNotIn('code', cluster.post('m0', '/catalog.Catalog/Put', {'name': name, 'extra': extra}))
        wait_until(lambda: cluster.metric('m0', 'catalog_pending') == 0, 'the timers to fire')
        first, second = self.dump('items').splitlines()
        self.assertIn('changed 1 row', self.edit(json.dumps({**json.loads(first), 'erase': True}), '--apply'))
        self.assertIn('changed 1 row', self.apply(second.replace('gold', 'iron')))

        # The gateway cannot print an Any of a type that the program lacks.
        self.apply(json.dumps({'table': 'items', 'key': 'c', 'raw_value': base64.b64encode(b'\x62\x0b\x0a\x09x/no.Such').decode()}))
        self.assertRegex(cluster.post('m0', '/catalog.Catalog/Get', {'name': 'c'})['message'],
                         '^lockstep: the call has succeeded, so if it is a write, it was applied.* field extra .*no.Such')
        self.assertRegex(cluster.post('m0', '/catalog.Catalog/Put', {'sizes': [None]})['message'], r'^lockstep: .* sizes\[0\]: null')

    def test_a_bare_number_cannot_become_a_time(self) -> None:
        self.start('--enable-edit', program=KINDSD)
        line = '{"table":"events","key":[%s,1],"value":[true,0,%s]}'
        date, far = '"2027-03-01T12:00:00Z"', '1803902400000000'
        self.assertIn(f'line 1: the key has the time {far}', self.edit(line % (far, '"60s"'), code=1))
        self.edit(line % (f'"{2**63 - 1}"', '"60s"'))
        advice = self.edit(line % (date, f'"{far}"'), code=1).partition('replace "value" with ')[2]
        self.apply(f'{{"table":"events","key":[{date},1],{advice}}}')
        self.assertIn('changed 1 row', self.apply(self.dump('events').splitlines()[-1].replace('true', 'false')))
        self.assertIn(f'[false,0,"{far}"]', self.dump('events'))

    def test_a_dump_names_the_field_that_json_cannot_show(self) -> None:
        cluster = self.start('--enable-edit', program=KINDSD)
        made = b'\x62\x07\x08\x80\x80\x80\x80\x80\x40'  # 2**41 seconds
        value = base64.b64encode(b'\x0a\x03odd\x4a\x01t' + made).decode()
        self.apply(json.dumps({'table': 'items', 'key': ['odd', 1], 'raw_value': value}))
        path = cluster.folder / 'tables.db'
        for flags in ((), ('--sqlite', str(path))):
            self.assertRegex(run(KINDSD, 'dump', '--endpoints', cluster.admin_endpoints, '--table=items', *flags).stderr,
                             f'JSON cannot show 1 row of "items" .*"odd".* its field made has {2**41} seconds')
        with closing(sqlite3.connect(path)) as database:
            rows = database.execute("SELECT display_name, tags, made FROM items WHERE key_1 = 'odd'").fetchall()
        self.assertEqual(rows, [('odd', '["t"]', made)])

    def test_pending_work_can_only_be_erased(self) -> None:
        cluster = self.start('--enable-edit')
        cluster.call('Send', value='undeliverable')
        cluster.call('Put', count=1, position=3_600_000)
        work = self.dump('mails,reminders')
        self.assertIn('can only be erased', self.edit(work.replace('undeliverable', 'other'), code=1))
        self.assertIn('changed 2 rows', self.edit(work.replace('{"table"', '{"erase":true,"table"'), '--apply'))
        self.assertEqual(self.dump('mails,reminders,$deadlines'), '')

    def test_every_kind_of_row_returns_from_its_dump(self) -> None:
        self.start('--enable-edit', program=KINDSD)
        tables = 'items,events,names,total'
        rows = self.dump(tables)
        self.apply((rows + self.dump('misfits')).replace('{"table"', '{"erase":true,"table"'))
        self.assertEqual(self.dump(tables + ',misfits'), '')
        self.apply(rows)
        self.assertEqual(self.dump(tables), rows)
        self.apply(rows.replace('lamp', 'lantern'))
        self.assertIn('appears twice', self.edit(rows.replace('"displayName"', '"display_name":"new","displayName"'), code=1))
        self.assertIn('out of range', self.edit('{"table":"events","key":["1970-01-01T00:00:00Z",1],"value":[true,257,"0s"]}', code=1))

        # Field 15 is unknown.
        self.apply('{"table":"misfits","key":2,"raw_value":"eAE="}')
        self.assertIn('fields that this build lacks', self.edit('{"table":"misfits","key":2,"value":{"rank":1}}', code=1))
        self.apply('{"table":"misfits","key":2,"value":{"rank":1,"weight":-0},"accept_loss":true}')
        self.apply(self.dump('misfits').replace('"rank":1', '"rank":2'))
        self.assertIn('"weight":-0', self.dump('misfits'))
        twins = ''.join(json.dumps({'table': 'rows', 'key': key, 'value': {'name': 'same'}}) for key in 'ab')
        self.assertIn('nothing was changed: another row has the same key in the index', self.apply(twins, code=1))

    def test_files_as_people_save_them(self) -> None:
        self.start('--enable-edit')
        rows = [{'table': 'users', 'key': key, 'value': {'name': 'Zoë "}'}} for key in (1, 2)]
        lines = '\n'.join(json.dumps(row, ensure_ascii=False) for row in rows)
        preview = self.edit(lines)
        for text, encoding in ((lines, 'utf-8-sig'), (lines.replace('\n', '\r\n\r\n'), 'utf-16'), (json.dumps(rows, indent=2), 'ascii'),
                               (f'# ticket 12\n[{lines}]\n# end', 'utf-8')):
            self.assertEqual(self.edit(text, encoding=encoding), preview)
        self.assertIn('line 1: the text is not valid UTF-8', self.edit(lines, encoding='latin-1', code=1))
        for line, error in {'{"table":"user","key":3}': 'did you mean `users`', '{"table":"users","key":3}': 'needs a "value"',
                            '{"table":"users","key":-3,"value":{}}': 'out of range', '{"table":"users","key":1,"value":{}}': 'same key',
                            '{"table":"users","key":3,"value":{"nmae":""}}': 'nmae', '{"table":"users","key":3': 'not closed',
                            '{"table":"users","key":3,"key":4}': '"key" twice',
                            '{"table":"users","key":3,"value":{"name":"a","name":"b"}}': 'name: the field appears twice',
                            '{"table":"users","key":3,"raw_value":"/w=="}': 'could read',
                            '{"table":"by_name","key":["a",1]}': 'is an index', '{"table":"$lost","key":1}': 'internal table'}.items():
            self.assertRegex(self.edit(f'{lines}\n{line}', code=1), 'line 3: .*' + error)
        many = '\n'.join(json.dumps({'table': 'notified', 'key': key}) for key in range(17))
        self.assertIn('line 17: an edit changes at most 16 rows', self.edit(many, code=1))

    def test_only_administrators_edit_and_only_with_the_flag(self) -> None:
        self.start()
        self.assertIn('restart it with --enable-edit', self.edit('{"table":"count","value":5}', code=1))
        self.assertIn('data directory', self.edit('{"table":"count","value":5}', code=1, endpoints=self.cluster.endpoints))
        script = self.cluster.folder / 'with-tokens'
        script.write_text(f'#!/bin/sh\nKINDS_TOKENS=1 exec "{KINDSD}" "$@"\n')
        script.chmod(0o700)
        self.start('--enable-edit', '--admin-names=root', program=str(script))
        row = '{"table":"names","key":"new","expect":null}'
        port = self.cluster.endpoints
        for token in ('', 'ann'):
            self.assertIn('only an administrator may edit', self.edit(row, '--apply', f'--auth-jwt-token={token}', code=1, endpoints=port))
        self.assertIn('credentials: no token', self.edit(row, code=1, endpoints=port))
        self.edit(row, '--apply', '--auth-jwt-token=root', endpoints=port)
        self.cluster.processes['m0'].wait_for_log('"called-by":"root"')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[5:], verbosity=2)
