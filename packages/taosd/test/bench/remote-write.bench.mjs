// Measures samples per second over Prometheus remote write:
//
//   node remote-write.bench.mjs URL [server's pid] [million samples]
//
// Sends 10,000 series of 500 metrics with 12 labels, 2,000 samples per request, over 4 connections.
// The URL is that of a running server, with credentials:
// http://root:taosdata@localhost:6041/prometheus/v1/remote_write/bench, or
// http://localhost:8428/api/v1/write for VictoriaMetrics. The first round creates the series and is
// not measured.
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { PbfWriter } from 'pbf';
import { compressSync } from 'snappy';

const [address, pid, millions = '3'] = process.argv.slice(2);
const url = new URL(address);
const METRICS = 500;
const SERIES = 10_000;
const A_REQUEST = 2000;
const CONNECTIONS = 4;
const ROUNDS = Math.ceil((Number(millions) * 1e6) / SERIES);
const begin = Date.now() - ROUNDS * 15_000;

const series = Array.from({ length: SERIES }, (_, i) => {
  const labels = new PbfWriter();
  const add = (name, value) =>
    labels.writeMessage(1, (_unused, label) => {
      label.writeStringField(1, name);
      label.writeStringField(2, value);
    });
  const host = Math.floor(i / METRICS);
  add('__name__', `bench_metric_${i % METRICS}_total`);
  for (const name of [
    'cluster',
    'datacenter',
    'env',
    'handler',
    'instance',
    'job',
    'namespace',
    'node',
    'pod',
    'region',
    'service',
  ])
    add(name, `${name}-${name === 'instance' || name === 'pod' ? host : host % 3}.example`);
  return labels.finish();
});

/** Builds a complete HTTP request with one sample for each of a range of series. */
function request(round, from) {
  const body = new PbfWriter();
  const time = begin + round * 15_000;
  for (let i = from; i < from + A_REQUEST; i++) {
    const one = new PbfWriter();
    one.writeMessage(2, (_unused, sample) => {
      sample.writeDoubleField(1, (round * 7 + i) % 1000);
      sample.writeVarintField(2, time);
    });
    body.writeBytesField(1, Buffer.concat([series[i], one.finish()]));
  }
  const packed = compressSync(Buffer.from(body.finish()));
  const login =
    url.username === ''
      ? ''
      : `Authorization: Basic ${btoa(`${url.username}:${url.password}`)}\r\n`;
  const head = `POST ${url.pathname}${url.search} HTTP/1.1\r\nHost: ${url.host}\r\n${login}Content-Encoding: snappy\r\nContent-Type: application/x-protobuf\r\nContent-Length: ${packed.length}\r\n\r\n`;
  return Buffer.concat([Buffer.from(head), packed]);
}

/** Sends requests sequentially on each connection. Throws at the first that is refused. */
async function send(requests) {
  let next = 0;
  const worker = async () => {
    const socket = connect(Number(url.port), url.hostname).setNoDelay();
    const answers = socket[Symbol.asyncIterator]();
    while (next < requests.length) {
      socket.write(requests[next++]);
      const { value } = await answers.next();
      const text = value?.toString() ?? 'the connection ended';
      if (!/^HTTP\/1\.1 20[04]/u.test(text)) throw new Error(text);
    }
    socket.destroy();
  };
  await Promise.all(Array.from({ length: CONNECTIONS }, worker));
}

/** Returns the server's CPU seconds, or 0 without a pid. */
function cpu() {
  if (pid === undefined || pid === '0') return 0;
  const [, fields] = readFileSync(`/proc/${pid}/stat`, 'latin1').split(') ');
  const [user, system] = fields.split(' ').slice(11, 13);
  return (Number(user) + Number(system)) / 100;
}

const roundsOf = (from, to) =>
  Array.from({ length: (to - from) * (SERIES / A_REQUEST) }, (_, i) =>
    request(from + Math.floor((i * A_REQUEST) / SERIES), (i * A_REQUEST) % SERIES),
  );
let started = performance.now();
await send(roundsOf(0, 1));
console.log(`${SERIES} new series in ${Math.round(performance.now() - started)} ms`);
// V8 compiles during the first parts.
const PARTS = 4;
for (let part = 0; part < PARTS; part++) {
  const requests = roundsOf(
    1 + Math.floor((part * ROUNDS) / PARTS),
    1 + Math.floor(((part + 1) * ROUNDS) / PARTS),
  );
  const before = cpu();
  started = performance.now();
  await send(requests);
  const seconds = (performance.now() - started) / 1000;
  const samples = requests.length * A_REQUEST;
  console.log(
    `${Math.round(samples / seconds)} samples/s, ${(((cpu() - before) / samples) * 1e6).toFixed(2)} CPU s a million`,
  );
}
