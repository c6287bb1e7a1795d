#!/usr/bin/python3
"""Three real members restarted one after the other under load: nothing acknowledged is lost, and whatever failed may be tried again.

usage: restart_test.py LOCKSTEP LOCKSTEPD

Each is stopped by SIGTERM, and the next one when the last serves again. `lockstep drive` judges the history.
"""
import json
import os
import shutil
import signal
import sys
import tempfile
import time
import unittest

from property_tests.support.cluster import Cluster, Drive

LOCKSTEP, LOCKSTEPD = (os.path.abspath(path) for path in sys.argv[1:3])
SECONDS = 14


class RestartTest(unittest.TestCase):
    def test_a_rolling_restart_loses_nothing(self):
        folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, folder, True)
        with Cluster(LOCKSTEPD, folder, 3) as cluster:
            cluster.wait_until_ready()
            drive = Drive(LOCKSTEP, cluster.endpoints, os.path.join(folder, 'history'), SECONDS)
            for name in cluster.names:
                time.sleep(2)
                cluster.processes[name].send_signal(signal.SIGTERM)
                self.assertEqual(cluster.processes[name].wait(20), -signal.SIGTERM)
                cluster.start(name)
                cluster.wait_until_ready(name, timeout=20)
            code, out, err = drive.finish(120)
        self.assertEqual(code, 0, out + err)
        report = json.loads(out)
        print(json.dumps({key: report[key] for key in report if key not in ('check', 'notes')}), file=sys.stderr)
        self.assertTrue(report['check']['strictly_serializable'])
        self.assertGreater(report['check']['acknowledged'], 1000)
        # Unavailable is what stock clients try again elsewhere (behaviour reference §16). A member that has just come back may not have
        # reached the revision at which it is asked for possibly stale data.
        for error in report['errors']:
            self.assertTrue(error.startswith('UNAVAILABLE') or error.endswith('required revision is a future revision'), error)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
