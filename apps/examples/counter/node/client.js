// Increments a counter with grpc-js. Usage: node client.js IP:PORT,... NAME COUNT
import {randomUUID} from 'node:crypto';
import {readFileSync} from 'node:fs';
import {promisify} from 'node:util';
import grpc from '@grpc/grpc-js';
import {loadSync} from '@grpc/proto-loader';

const [endpoints, name, count] = process.argv.slice(2);
if (!/^\d+$/.test(count)) {
  throw new Error('usage: node client.js IP:PORT,... NAME COUNT');
}
const {counter} = grpc.loadPackageDefinition(loadSync('../counter.proto', {longs: String}));
const counters = new counter.Counters(`ipv4:${endpoints}`, grpc.credentials.createInsecure(), {
  'grpc.service_config': readFileSync('../service_config.json', 'utf8'),
  'grpc.keepalive_time_ms': 10000,
  'grpc.keepalive_timeout_ms': 5000,
});
const increment = promisify(counters.increment).bind(counters);

for (let i = 0; i < Number(count); i++) {
  // gRPC sends the same key with every retry of this call. grpc-js ignores waitForReady in the service configuration.
  const metadata = new grpc.Metadata({waitForReady: true});
  metadata.set('idempotency-key', randomUUID());
  const {value} = await increment({name}, metadata);
  console.log(value);
}
counters.close();
