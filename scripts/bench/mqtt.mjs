#!/usr/bin/env node
// npm run bench -- mqtt [--root <another built checkout>]
//
// Small JSON messages per second, with QoS 1, that a source stores and that mosquitto_sub receives: docs/reference/performance.md.
// Each takes the same messages from the same mosquitto, which has its default limit of messages in flight unless --inflight is given.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { reservePorts } from '@tdnode/launch';
import { readFlags } from './flags.mjs';
import { median, secondsOf } from './measures.mjs';
import { DB, programIn, startServer } from './own-server.mjs';

const flags = readFlags({
  messages: 200_000,
  runs: 3,
  inflight: 20,
  root: path.join(import.meta.dirname, '../..'),
  port: 0,
});

/** Of one mosquitto_pub, which ends early if its packet identifiers wrap around. */
const PER_DEVICE = 20_000;
const devices = Math.ceil(flags.messages / PER_DEVICE);
const total = devices * PER_DEVICE;
const { port } = flags;
const brokerPort = port === 0 ? (await reservePorts()).port : port + 1;
const url = `mqtt://127.0.0.1:${brokerPort}`;
const mqttBroker = [`v5 ${url} version=5`, `v311 ${url} version=3.1.1`];
const taosd = await startServer({ port, program: programIn(flags.root), settings: { mqttBroker } });
const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-bench-'));
const firstMs = Date.now() - PER_DEVICE * 1000;
const payloads = Array.from(
  { length: PER_DEVICE },
  (_, i) =>
    `{"ts":${firstMs + i * 1000},"temp":${(200 + (i % 97)) / 10},"rpm":${i % 3000},"ok":true}\n`,
).join('');

async function client(program, words, input) {
  const stdio = [input === undefined ? 'ignore' : 'pipe', 'ignore', 'inherit'];
  const child = spawn(program, ['-h', '127.0.0.1', '-p', brokerPort, '-q', 1, ...words], { stdio });
  child.stdin?.end(input);
  const [code] = await once(child, 'exit');
  if (code !== 0) throw new Error(`${program} ended with ${code}`);
}

const publish = (topic) =>
  Promise.all(
    Array.from({ length: devices }, (_, i) =>
      client('mosquitto_pub', ['-t', `${topic}/d${i}`, '-l'], payloads),
    ),
  );

const rate = async (work) => total / (await secondsOf(work));

async function ofSubscriber(topic, version, isBacklog) {
  const words = ['-V', version, '-c', '-i', topic, '-t', `${topic}/+`];
  await client('mosquitto_sub', [...words, '-E']);
  if (isBacklog) await publish(topic);
  return rate(() =>
    Promise.all([client('mosquitto_sub', [...words, '-C', total]), isBacklog || publish(topic)]),
  );
}

async function ofSource(topic, version, isBacklog) {
  const sql = (text) => taosd.rows(text);
  const source = async () => (await taosd.query('show sources'))[0];
  const until = async (isReached) => {
    while (!isReached(await source())) await pause(20);
  };
  await sql(
    `create source s from v${version} topic '${topic}/{device}' into ${topic} time ts as ms`,
  );
  await until(({ status }) => status === 'running');
  if (isBacklog) {
    await sql('pause source s');
    await publish(topic);
    await sql('resume source s');
    // Up to the runner's next tick, the source has not begun.
    while ((await source()).status === 'waiting');
  }
  const result = await rate(() =>
    Promise.all([until(({ messages }) => messages >= total), isBacklog || publish(topic)]),
  );
  const [[stored]] = await sql(`select count(*) from ${topic}`);
  if (stored !== total) throw new Error(`${stored} of ${total} messages are stored`);
  await sql('drop source s');
  return result;
}

const settings = `listener ${brokerPort} 127.0.0.1\nallow_anonymous true\nmax_queued_messages ${total}\nmax_inflight_messages ${flags.inflight}\n`;
writeFileSync(path.join(folder, 'mosquitto.conf'), settings);
const broker = spawn('mosquitto', ['-c', path.join(folder, 'mosquitto.conf')], { stdio: 'ignore' });
await once(broker, 'spawn');
try {
  await taosd.sql(`create database ${DB}`);
  let topics = 0;
  for (const version of ['5', '311'])
    for (const isBacklog of [false, true]) {
      const [received, stored] = [[], []];
      for (let run = 0; run < flags.runs; run++) {
        received.push(await ofSubscriber(`t${topics++}`, version, isBacklog));
        stored.push(await ofSource(`t${topics++}`, version, isBacklog));
      }
      const [sub, source] = [received, stored].map((rates) => median(rates) / 1000);
      console.log(
        `MQTT ${[...version].join('.')}, ${isBacklog ? 'queued at the broker' : 'while they are published'}: mosquitto_sub ${sub.toFixed(0)} k/s, source ${source.toFixed(0)} k/s (${(source / sub).toFixed(2)})`,
      );
    }
} finally {
  broker.kill();
  rmSync(folder, { recursive: true, force: true });
}
