// node:test's test(), and an end: each test fails after a minute, and what a failed one has left open does not keep the process.
'use strict';

const { after, test } = require('node:test');

const MILLISECONDS_MAX = 60_000;

after(() => setTimeout(() => process.exit(), 1000).unref());

module.exports = {
  MILLISECONDS_MAX,
  test: (name, body) => test(name, { timeout: MILLISECONDS_MAX }, body),
};
