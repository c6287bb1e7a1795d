// The npm package etcd3 while a leader is killed: what watches, leases, locks and elections of its users live through.
//
// MEMBERS are those of a cluster, as [{ "endpoint": "http://host:port", "pid": N }]. One kill is for all tests, for each begins before it and goes
// on behind it.
'use strict';

const assert = require('node:assert/strict');
const { once } = require('node:events');
const { after, before } = require('node:test');
const { Etcd3, EtcdLockFailedError } = require('etcd3');
const { MILLISECONDS_MAX, test } = require('./limited');

const members = JSON.parse(process.env.MEMBERS);
const client = new Etcd3({ hosts: members.map((each) => each.endpoint) });
after(() => client.close());

// Calls fail while nobody leads.
async function eventually(call) {
  const deadline = Date.now() + MILLISECONDS_MAX / 2;
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (Date.now() > deadline) throw error;
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  }
}

async function killLeader() {
  for (const { endpoint, pid } of members) {
    const one = new Etcd3({ hosts: endpoint });
    const { header, leader } = await one.maintenance.status();
    one.close();
    if (header.member_id !== leader) continue;
    process.kill(pid, 'SIGKILL');
    return eventually(() => client.put('has a leader').value('again'));
  }
  throw new Error('no leader');
}

// What each test has begun.
const begun = {};

before(async () => {
  await eventually(() => client.put('has a leader').value('first'));

  begun.watcher = await client.watch().prefix('watch/').create();
  begun.told = [];
  begun.watcher.on('put', (kv) => begun.told.push(`put ${kv.key} ${kv.value}`));
  begun.watcher.on('delete', (kv) => begun.told.push(`delete ${kv.key}`));
  await client.put('watch/a').value('1');

  begun.lease = client.lease(5);
  begun.lease.on('lost', (error) => { begun.lost = error; });
  await begun.lease.put('lease/key').value('here');

  begun.lock = await client.lock('lock').ttl(60).acquire();

  begun.election = client.election('election', 60);
  begun.first = begun.election.campaign('one');
  await begun.first.wait();
  begun.second = begun.election.campaign('two');
  begun.won = begun.second.wait();
  await once(begun.second, '_isWaiting');
  begun.observer = await begun.election.observe();

  await killLeader();
}, { timeout: MILLISECONDS_MAX });

test('a watcher misses nothing', async () => {
  await client.put('watch/b').value('2');
  await client.delete().key('watch/a');
  while (begun.told.length < 3) await once(begun.watcher, 'data');
  assert.deepEqual(begun.told, ['put watch/a 1', 'put watch/b 2', 'delete watch/a']);
  await begun.watcher.cancel();
});

test('a lease is kept alive, and ends when it is revoked', async () => {
  await once(begun.lease, 'keepaliveSucceeded');
  assert.equal(begun.lost, undefined);
  assert.equal(await client.get('lease/key'), 'here');
  await begun.lease.revoke();
  assert.equal(await client.get('lease/key'), null);
});

test('a lock is held until it is released', async () => {
  await assert.rejects(client.lock('lock').acquire(), EtcdLockFailedError);
  await begun.lock.release();
  assert.equal(await client.lock('lock').do(() => 'done'), 'done');
});

test('an election has its leader, and then the next', async () => {
  assert.equal(await begun.election.leader(), 'one');
  await begun.first.resign();
  await begun.won;
  while (begun.observer.leader() !== 'two') await once(begun.observer, 'change');
  assert.equal(await begun.election.leader(), 'two');
  await begun.observer.cancel();
  await begun.second.resign();
});
