#!/usr/bin/env node
// npm run bench -- safe-writers [--only update,undo] [--turns 3] [--scale 1] [--root <another built checkout>]
//
// Times each of TDnode's own writers in a database whose writes wait for the disk, and in one whose
// writes do not. The two take turns on one server. The source needs mosquitto.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { PortOffset, reservePorts } from '@tdnode/launch';
import { readFlags } from './flags.mjs';
import { median } from './measures.mjs';
import { programIn, startServer, stopServers } from './own-server.mjs';
import { writers } from './safe-writers-work.mjs';

const DURABILITY = { lax: 'wal 1 fsync 3000', safe: 'wal 2 fsync 0' };
/** The least share of its lax rate that a writer is to keep, with 1 ms per flush of the disk. */
const TARGET = 0.85;
/** With a given port, the broker listens this far above it, clear of the two servers. */
const BROKER_OFFSET = 200;

const flags = readFlags({
  only: '',
  turns: 3,
  scale: 1,
  root: path.join(import.meta.dirname, '../..'),
  port: 0,
});
const { port, root, scale } = flags;
const program = programIn(root);
const brokerPort = port === 0 ? (await reservePorts()).port : port + BROKER_OFFSET;

/** Starts the server under measurement, and the target of its pipes. */
async function startSite() {
  const centre = await startServer({ port, program });
  await centre.recreate();
  const [[token]] = await centre.rows('create token plant from user root');
  const settings = {
    maxSQLLength: 1_048_576,
    maxFirstStreamCompDelay: 1000,
    pipeTarget: `centre http://127.0.0.1:${centre.port + PortOffset.rest} token=${token}`,
    mqttBroker: `broker mqtt://127.0.0.1:${brokerPort}`,
  };
  return { centre, server: await startServer({ port, program, settings }) };
}

/** Returns the median seconds of a writer's work, for each durability. */
async function measure(writer, site) {
  const seconds = { lax: [], safe: [] };
  // The first turn only warms the server up.
  for (let turn = 0; turn <= flags.turns; turn++)
    for (const [name, durability] of Object.entries(DURABILITY)) {
      if (turn === 0 && name === 'safe') continue;
      const options = `vgroups 4 ${durability}`;
      await site.server.recreate(options);
      const taken = await writer({ ...site, options });
      if (turn > 0) seconds[name].push(taken);
    }
  return { lax: median(seconds.lax), safe: median(seconds.safe) };
}

const names = flags.only === '' ? Object.keys(writers) : flags.only.split(',');
const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-bench-'));
try {
  const site = { ...(await startSite()), root, folder, scale, brokerPort };
  console.log(`${'writer'.padEnd(16)}  lax ms  safe ms  safe rate / lax rate (target: ${TARGET})`);
  for (const name of names) {
    const { lax, safe } = await measure(writers[name], site);
    const cells = [lax, safe].map((seconds) => (seconds * 1000).toFixed(0).padStart(8));
    console.log(`${name.padEnd(16)}${cells.join(' ')}  ${(lax / safe).toFixed(2)}`);
  }
} finally {
  await stopServers();
  rmSync(folder, { recursive: true, force: true });
}
