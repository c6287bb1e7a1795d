// The npm package etcd3 and authentication: an administrator makes users and roles, and clients log in with names and passwords.
//
// ENDPOINT is a server with authentication still disabled, as http://host:port.
'use strict';

const assert = require('node:assert/strict');
const { after } = require('node:test');
const { Etcd3 } = require('etcd3');
const { test } = require('./limited');

const clients = [];
after(() => clients.forEach((each) => each.close()));

function open(username, password) {
  const client = new Etcd3({ hosts: process.env.ENDPOINT, ...(username && { auth: { username, password } }) });
  clients.push(client);
  return client;
}

test('users log in, and may do what their roles permit', async () => {
  const first = open();
  await first.role('root').create();
  await first.user('root').create('secret');
  await first.user('root').addRole('root');
  await first.role('reader').create();
  await first.role('reader').grant({ permission: 'Read', range: first.range({ prefix: 'shared/' }) });
  await first.user('ann').create('hers');
  await first.user('ann').addRole('reader');
  await first.put('shared/a').value('1');
  await first.auth.authEnable();
  await assert.rejects(first.get('shared/a').exec(), /user name is empty/);

  const root = open('root', 'secret');
  await root.put('shared/b').value('2');
  assert.deepEqual((await root.getRoles()).map((each) => each.name).sort(), ['reader', 'root']);

  const ann = open('ann', 'hers');
  assert.deepEqual(await ann.getAll().prefix('shared/'), { 'shared/a': '1', 'shared/b': '2' });
  await assert.rejects(ann.put('shared/a').value('3').exec(), /permission denied/);
  await assert.rejects(ann.get('another').exec(), /permission denied/);
  await assert.rejects(open('ann', 'wrong').get('shared/a').exec(), /authentication failed/);

  // A change of users ends no session: the client goes on with its token, or gets another one.
  await root.role('reader').grant({ permission: 'Readwrite', key: 'another' });
  await ann.put('another').value('written');
  assert.equal(await ann.get('another'), 'written');
  await root.auth.authDisable();
  assert.equal(await first.get('another'), 'written');
});
