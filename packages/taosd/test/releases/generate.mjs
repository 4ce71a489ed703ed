#!/usr/bin/env node
// Writes the fixtures of upgrade.test.ts and stored-statements.test.ts with the programs of a release.
//
//   mkdir <build> && git archive <commit> | tar -x -C <build> && (cd <build> && npm install)
//   node --import ./scripts/typescript/register.mjs packages/taosd/test/releases/generate.mjs <build> <commit> [scenario ...]
//
// Each scenario becomes <commit>/<scenario>.tar.br beside this file. An archive holds the data folders (dnode1, dnode2, ...)
// or a dump, and expected.json: the dnodes' ports, and queries with the rows that the release returned.
// The scenario `features` needs 0.2.0 or later, `transfers` 0.3.0 and `corrections` 0.4.0; the last two also need mosquitto.
// Their archives also hold a backup target. `undos` needs 0.5.0, `customers` 0.6.0, and `limits` 0.7.0.
// `statements` needs 0.6.0 or 0.7.0, and `grants` 0.5.0. Both have a backup target, and `statements` also a dump.
// Generating needs 212 ports on loopback from PORT or 9030; the test runs on any ports.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { brotliCompressSync, constants } from 'node:zlib';
import { PortOffset, TaosdProcess, configText } from '@tdnode/launch';
import { Client } from 'pg';
import { HttpStream } from '../../../http/test/http-stream.ts';
import { ProtocolClient } from '../../../protocols/test/protocol-client.ts';
import { TmqClient } from '../../../websocket/test/tmq-client.ts';
import {
  TAGGED_TABLES,
  UNDROP_QUERIES,
  databasesOf,
  grantStatementsOf,
  nativeStatementsOf,
  postgresStatementsOf,
  statementQueriesOf,
  tagSetStatements,
  undropStatements,
} from './statement-workload.mjs';
import {
  BACKUP_KEY,
  CONSUMED_ROWS,
  CORRECTION_QUERIES,
  CUSTOMER_QUERIES,
  DATABASES,
  FEATURE_QUERIES,
  FEATURE_SETTINGS,
  LABELS,
  LIMIT_QUERIES,
  QUERIES,
  SETTINGS,
  TRANSFER_QUERIES,
  UNDO_QUERIES,
  agedRowOf,
  correctionStatementsOf,
  customerRowOf,
  customerStatementsOf,
  featureStatementsOf,
  limitStatementsOf,
  pendingStatementsOf,
  seriesOf,
  statementsOf,
  transferStatementsOf,
  undoStatementsOf,
  unreadRowOf,
} from './workload.mjs';

const FIRST_PORT = Number(process.env.PORT ?? 9030);
const BROKER_PORT = String(FIRST_PORT + 50);
const TIMEOUT_MS = 180_000;
const SCENARIOS = {
  'single-stopped': { count: 1, signal: 'SIGTERM', hasDump: true },
  'single-killed': { count: 1, signal: 'SIGKILL' },
  'two-stopped': { count: 2, signal: 'SIGTERM' },
  'three-killed': { count: 3, signal: 'SIGKILL' },
  features: { count: 1, signal: 'SIGKILL', write: generateFeatures },
  transfers: {
    count: 1,
    signal: 'SIGKILL',
    write: generateWithTransfers,
    runRound: runTransfers,
    queries: TRANSFER_QUERIES,
  },
  corrections: {
    count: 1,
    signal: 'SIGKILL',
    write: generateWithTransfers,
    runRound: runCorrections,
    queries: CORRECTION_QUERIES,
    settings: { zone: 'rack1' },
  },
  undos: { count: 1, signal: 'SIGKILL', write: generateUndos },
  customers: { count: 1, signal: 'SIGKILL', write: generateCustomers },
  limits: { count: 1, signal: 'SIGKILL', write: generateLimits },
  statements: { count: 1, signal: 'SIGKILL', write: generateStatements },
  grants: { count: 1, signal: 'SIGKILL', write: generateGrants },
};

const [build, release, ...chosen] = process.argv.slice(2);
if (release === undefined || chosen.some((name) => !(name in SCENARIOS))) {
  process.stderr.write(
    `usage: generate.mjs <build> <commit> [${Object.keys(SCENARIOS).join(' | ')} ...]\n`,
  );
  process.exit(2);
}
const output = path.join(path.dirname(fileURLToPath(import.meta.url)), release);
const program = (name) => path.resolve(build, 'packages', name, 'bin', `${name}.mjs`);

/** One taosd of the release, with its data in `<root>/dnode<id>`. */
class Dnode {
  #process;

  constructor(root, id) {
    this.name = `dnode${id}`;
    this.port = FIRST_PORT + (id - 1) * 100;
    this.dataDir = path.join(root, this.name);
    this.configDir = path.join(root, `config${id}`);
    fs.mkdirSync(this.configDir);
    this.configure({
      ...SETTINGS,
      fqdn: 'localhost',
      firstEp: `localhost:${FIRST_PORT}`,
      serverPort: this.port,
      dataDir: this.dataDir,
      logDir: this.configDir,
    });
  }

  /** Adds lines to taos.cfg, for the next start. */
  configure(settings) {
    fs.appendFileSync(path.join(this.configDir, 'taos.cfg'), configText(settings));
  }

  get rest() {
    return `http://127.0.0.1:${this.port + 11}`;
  }

  get postgresPort() {
    return this.port + PortOffset.postgres;
  }

  async start() {
    this.#process = new TaosdProcess([process.execPath, program('taosd'), '-c', this.configDir]);
    await this.#process.waitWhile(() => this.rows('show dnodes').then(() => undefined, String));
  }

  async stop(signal) {
    await this.#process?.stop(signal);
  }

  async send(statement, parameters = '', login = 'root:taosdata') {
    const response = await fetch(`${this.rest}/rest/sql${parameters}`, {
      method: 'POST',
      body: statement,
      headers: { authorization: `Basic ${btoa(login)}` },
    });
    return response.text();
  }

  /** The rows as JSON text, so that 64-bit integers keep their digits. Throws if the statement fails. */
  async rows(statement, parameters, login) {
    const text = await this.send(statement, parameters, login);
    const rows = /"data":(.*),"rows":/s.exec(text)?.[1];
    if (rows === undefined) throw new Error(`${statement.slice(0, 100)}: ${text}`);
    return rows;
  }
}

async function until(what, isTrue) {
  const deadline = Date.now() + TIMEOUT_MS;
  while (!(await isTrue())) {
    if (Date.now() > deadline) throw new Error(`timed out waiting until ${what}`);
    await sleep(300);
  }
}

async function untilInSync(dnodes, databases) {
  const lists = ['dnodes', 'mnodes', ...databases.map((name) => `${name}.vgroups`)];
  await until('all replicas are in sync', async () => {
    for (const list of lists) {
      const text = await dnodes[0].send(`show ${list}`);
      if (/"error"|"offline"|syncing|unsynced|updating/.test(text)) return false;
      if (list.endsWith('nodes') && JSON.parse(text).rows !== dnodes.length) return false;
    }
    return true;
  });
}

const startAll = (dnodes) => Promise.all(dnodes.map((dnode) => dnode.start()));
const stopAll = (dnodes, signal) => Promise.all(dnodes.map((dnode) => dnode.stop(signal)));

/** The format number in a vnode's `replica` file; undefined while the vnode is being replaced. */
function replicaFormat(dnode, vnode) {
  const file = path.join(dnode.dataDir, vnode, 'replica');
  return fs.existsSync(file) ? fs.readFileSync(file).readUInt32LE(4) : undefined;
}

/**
 * Makes 8b2579c5, the only release with vote floors, write one (replica format 3). Two of three replicas lose the tail of their WAL, as in
 * a power failure, while the third has flushed it. They continue without it, and the third is replaced from a snapshot.
 */
async function loseWalTail(dnodes) {
  const [first, ...others] = dnodes;
  const [[vgId]] = JSON.parse(await first.rows('show events.vgroups'));
  const vnode = `vnode/vnode${vgId}`;
  const walOf = (dnode) => path.join(dnode.dataDir, vnode, 'wal');
  const copyOf = (dnode) => path.join(dnode.configDir, 'wal');
  for (const dnode of others) fs.cpSync(walOf(dnode), copyOf(dnode), { recursive: true });
  await first.rows("insert into events.raw values ('2024-01-01 00:01:00', -1)");
  await sleep(3000); // Every replica learns that the row is committed.
  await stopAll(others, 'SIGKILL');
  await first.stop('SIGTERM');
  for (const dnode of others) {
    fs.rmSync(walOf(dnode), { recursive: true });
    fs.cpSync(copyOf(dnode), walOf(dnode), { recursive: true });
  }
  await startAll(others);
  await until('the other two accept a write', async () => {
    const text = await others[0].send("insert into events.raw values ('2024-01-01 00:02:00', 2)");
    return text.includes('"succ"');
  });
  await first.start();
  await until('the first replica is replaced', () => replicaFormat(first, vnode) === 3);
  await untilInSync(dnodes, DATABASES);
}

async function record(dnode, queries) {
  const answers = {};
  for (const query of queries) answers[query] = await dnode.rows(query);
  return answers;
}

/** Archives `entries` of `root` together with expected.json. */
function archive(name, root, entries, expected) {
  fs.writeFileSync(path.join(root, 'expected.json'), JSON.stringify(expected, undefined, 1));
  const options = ['--sort=name', '--owner=0', '--group=0', '--numeric-owner'];
  const tar = execFileSync('tar', ['-c', ...options, 'expected.json', ...entries], {
    cwd: root,
    maxBuffer: 2 ** 30,
  });
  for (const folder of [root, path.resolve(build)])
    if (tar.includes(folder)) throw new Error(`${name} contains the path ${folder}`);
  const params = { [constants.BROTLI_PARAM_LGWIN]: 24, [constants.BROTLI_PARAM_QUALITY]: 9 };
  const bytes = brotliCompressSync(tar, { params });
  fs.mkdirSync(output, { recursive: true });
  fs.writeFileSync(path.join(output, `${name}.tar.br`), bytes);
  process.stdout.write(`${release}/${name}.tar.br: ${bytes.length} bytes\n`);
}

/** Writes `<root>/dump`. */
function dumpAll(root, dnode) {
  const words = ['-h', 'localhost', '-P', String(dnode.port), '-o', 'dump', '-A'];
  execFileSync(process.execPath, [program('taosdump'), ...words], { cwd: root });
}

async function generate(name, root, dnodes) {
  const { count, signal, hasDump } = SCENARIOS[name];
  const [first, ...others] = dnodes;
  await first.start();
  for (const dnode of others) await first.rows(`create dnode 'localhost:${dnode.port}'`);
  await startAll(others);
  await untilInSync(dnodes, []);
  for (const statement of statementsOf(0, count)) await first.rows(statement);
  // The restart flushes round 0 to segment files; round 1 stays in the WAL if the dnodes are killed.
  await stopAll(dnodes, 'SIGTERM');
  await startAll(dnodes);
  await untilInSync(dnodes, DATABASES);
  if (count === 3 && release === '8b2579c5') await loseWalTail(dnodes);
  for (const statement of statementsOf(1, count)) await first.rows(statement);
  const answers = await record(first, QUERIES);
  if (hasDump) {
    dumpAll(root, first);
    archive('dump', root, ['dump'], { ports: [], answers });
  }
  Object.assign(answers, await record(first, ['show databases']));
  await stopAll(dnodes, signal);
  const folders = dnodes.map((dnode) => dnode.name);
  archive(name, root, folders, { ports: dnodes.map(({ port }) => port), answers });
}

/** Has the consumer group `readers` read and commit all `count` rows of a topic. */
async function consume(dnode, topic, count) {
  const consumer = await TmqClient.subscribe(dnode, { group: 'readers', topics: [topic] });
  for (let rows = 0; rows < count;) rows += (await consumer.poll()).length;
  await consumer.commit();
  await consumer.unsubscribe();
  consumer.close();
}

/** A token for the end of a topic. */
async function resumeToken(dnode, topic) {
  const stream = await HttpStream.open(dnode.rest, { topic });
  stream.close();
  return stream.token;
}

function addBackupTarget(root, dnode) {
  fs.mkdirSync(path.join(root, 'backups'));
  dnode.configure({ ...FEATURE_SETTINGS, backupTarget: `file://${root}/backups` });
}

/** Round 0 ends in the mnode's checkpoint, and round 1 stays in its WAL. */
async function generateFeatures(name, root, [dnode]) {
  addBackupTarget(root, dnode);
  const [resumeTokens, accessTokens] = [[], []];
  for (const round of [0, 1]) {
    await dnode.stop('SIGTERM');
    await dnode.start();
    let last;
    for (const statement of featureStatementsOf(round)) last = await dnode.rows(statement);
    accessTokens.push(JSON.parse(last)[0][0]);
    await consume(dnode, `rows${round}`, CONSUMED_ROWS);
    resumeTokens.push(await resumeToken(dnode, `rows${round}`));
    await dnode.rows(unreadRowOf(round));
  }
  await sleep(3000); // The WAL is archived every second.
  const answers = await record(dnode, FEATURE_QUERIES);
  await dnode.stop(SCENARIOS[name].signal);
  const expected = { ports: [dnode.port], answers, resumeTokens, accessTokens, time: Date.now() };
  archive(name, root, [dnode.name, 'backups'], expected);
}

function untilRows(dnode, query, rows) {
  return until(`${query} returns ${rows}`, async () => (await dnode.send(query)).includes(rows));
}

/** Sends a message to a round's source, once that is running. */
async function publish(dnode, round, payload) {
  await until(`source sensors${round} is running`, async () => {
    const sources = JSON.parse(await dnode.rows('show sources'));
    return sources.some((row) => row.includes(`sensors${round}`) && row.includes('running'));
  });
  const message = ['-q', '1', '-t', `sensors${round}/pump`, '-m', payload];
  execFileSync('mosquitto_pub', ['-h', '127.0.0.1', '-p', BROKER_PORT, ...message]);
}

/** Creates a round's objects, and has one message pass through its source and its pipe. */
async function runTransfers(dnode, round) {
  for (const statement of transferStatementsOf(round)) await dnode.rows(statement, '?dialect=3');
  await publish(dnode, round, '{"v":7}');
  await untilRows(dnode, `select count(*) from centre${round}.readings`, '[[1]]');
  await untilRows(dnode, `select count(*) from centre${round}.m`, '[[3]]');
  await dnode.rows(`check pipe up${round}`);
  for (const statement of pendingStatementsOf(round)) {
    await dnode.rows(statement);
    await sleep(3000); // A pause arrives with a status report, and the WAL is archived every second.
  }
}

/** Leaves expired rows in rollups, a rejected message, and a correction that waits for a paused inflow. */
async function runCorrections(dnode, round) {
  for (const statement of correctionStatementsOf(round)) await dnode.rows(statement, '?dialect=3');
  await publish(dnode, round, '{"v":');
  await untilRows(dnode, 'select count(*) from mqtt_log.rejected', `[[${round + 1}]]`);
  await untilRows(dnode, `select v from grid${round}.power`, '[[60]]');
  await untilRows(dnode, `select count(*) from centre${round}.m`, '[[3]]');
  const inflows = JSON.parse(await dnode.rows('show inflows'));
  const [inflow] = inflows.find((row) => row.includes(`centre${round}`));
  await dnode.rows(`pause inflow ${inflow}`);
  await dnode.rows(`update grid${round}.m set v = 40 where v = 4`);
  const [[vgId]] = JSON.parse(await dnode.rows(`show grid${round}.vgroups`));
  await dnode.rows(`alter dnode 1 lead ${vgId}`);
  await sleep(3000); // The WAL is archived every second.
}

/** The rounds are stored as in `generateFeatures`. */
async function generateWithTransfers(name, root, [dnode]) {
  const { runRound, queries, settings, signal } = SCENARIOS[name];
  await dnode.start();
  await dnode.rows("create user sender pass 'send-rows'");
  const [[pipeToken]] = JSON.parse(await dnode.rows('create token sender from user sender'));
  const backupKeyFile = path.join(root, 'backup.key');
  fs.writeFileSync(backupKeyFile, BACKUP_KEY, { mode: 0o600 });
  addBackupTarget(root, dnode);
  dnode.configure({
    ...settings,
    backupKeyFile,
    mqttBroker: `hall mqtt://127.0.0.1:${BROKER_PORT}`,
    pipeTarget: `self ${dnode.rest} token=${pipeToken}`,
  });
  const broker = spawn('mosquitto', ['-p', BROKER_PORT], { stdio: 'ignore' });
  await once(broker, 'spawn');
  try {
    for (const round of [0, 1]) {
      await dnode.stop('SIGTERM');
      await dnode.start();
      await runRound(dnode, round);
    }
    const answers = await record(dnode, queries);
    await dnode.stop(signal);
    const expected = { ports: [dnode.port], answers, pipeToken, time: Date.now() };
    archive(name, root, [dnode.name, 'backups', 'backup.key'], expected);
  } finally {
    broker.kill();
  }
}

/**
 * Leaves a topic with a flushed row that no reader has read, and returns a resume token. Its WAL is
 * trimmed twice first, so that the replica's state file does not describe the start of that WAL.
 */
async function leaveUnreadRow(dnode, round) {
  const db = `aged${round}`;
  await dnode.rows(`create database ${db} keep 36500 cache 1 blocks 3`);
  await dnode.rows(`create table ${db}.t (ts timestamp, v int)`);
  const [[vgId]] = JSON.parse(await dnode.rows(`show ${db}.vgroups`));
  const oldestSegment = () => fs.readdirSync(path.join(dnode.dataDir, `vnode/vnode${vgId}/wal`))[0];
  for (const v of [1, 2]) {
    await dnode.rows(agedRowOf(round, v));
    const before = oldestSegment();
    await dnode.rows(`flush database ${db}`);
    await until('the WAL is trimmed', () => oldestSegment() !== before);
  }
  await dnode.rows(`create topic ${db} as select v from ${db}.t`);
  await dnode.rows(agedRowOf(round, 3));
  await consume(dnode, db, 1);
  const token = await resumeToken(dnode, db);
  await dnode.rows(agedRowOf(round, 4));
  await dnode.rows(`flush database ${db}`);
  return token;
}

/** The rounds are stored as in `generateFeatures`. */
async function generateUndos(name, root, [dnode]) {
  const [resumeTokens, accessTokens] = [[], []];
  for (const round of [0, 1]) {
    await dnode.stop('SIGTERM');
    await dnode.start();
    let last;
    for (const statement of undoStatementsOf(round))
      last = await dnode.rows(statement, '?dialect=3');
    accessTokens.push(JSON.parse(last)[0][0]);
    resumeTokens.push(await leaveUnreadRow(dnode, round));
    for (const results of ['totals', 'visits'])
      await untilRows(dnode, `select sum(v) from shared${round}.${results}`, '[[26]]');
  }
  const answers = await record(dnode, UNDO_QUERIES);
  await dnode.stop(SCENARIOS[name].signal);
  const expected = { ports: [dnode.port], answers, resumeTokens, accessTokens, time: Date.now() };
  archive(name, root, [dnode.name], expected);
}

/** Splits a vgroup, changes a tag afterwards, and waits until the tag sets choose one vgroup. */
async function splitTagged(dnode, db) {
  const [[vgId]] = JSON.parse(await dnode.rows(`show ${db}.vgroups`));
  await dnode.rows(`split vgroup ${vgId}`);
  await dnode.rows(`alter table ${db}.t2 set tag g = 102`);
  for (let g = 3; g < 12; g++)
    await untilRows(dnode, `explain select v from ${db}.m where g = ${g}`, 'tags choose 1 of 4');
}

async function untilExtracted(dnode, db) {
  const [[vgId]] = JSON.parse(await dnode.rows(`show ${db}.vgroups`));
  const folder = path.join(dnode.dataDir, `vnode/vnode${vgId}/undo`);
  await until('the undo log has an extract', () =>
    fs.readdirSync(folder).some((file) => file.endsWith('.rows')),
  );
}

/** The rounds are stored as in `generateFeatures`. */
async function generateCustomers(name, root, [dnode]) {
  for (const round of [0, 1]) {
    await dnode.stop('SIGTERM');
    await dnode.start();
    for (const statement of customerStatementsOf(round)) await dnode.rows(statement, '?dialect=3');
    await dnode.rows(customerRowOf(round), '?dialect=3', `north${round}:north-${round}`);
    await splitTagged(dnode, `tagged${round}`);
    await untilExtracted(dnode, `extracted${round}`);
  }
  const answers = await record(dnode, CUSTOMER_QUERIES);
  await dnode.stop(SCENARIOS[name].signal);
  archive(name, root, [dnode.name], { ports: [dnode.port], answers, time: Date.now() });
}

/** Waits until `max_size` has removed rows, and the rest fits. */
async function untilCut(dnode, db) {
  await until(`${db} is cut`, async () => {
    const sizes = JSON.parse(await dnode.rows('show sizes'));
    const [, bytes, maxSize, keptFrom] = sizes.find(([name]) => name === db);
    return keptFrom !== null && bytes <= maxSize;
  });
}

/**
 * Drops the series `a` and `b`, which their sender then creates again. The undo for `a` merges its
 * successor, and that for `b` is left to the test.
 */
async function leaveSuccessors(dnode, db) {
  const send = async (...values) => {
    const series = seriesOf(LABELS, ...values);
    const { status, text } = await new ProtocolClient(dnode).remoteWrite(db, 1, ...series);
    if (status !== 204) throw new Error(`remote write to ${db}: ${text}`);
  };
  await send(1, 2);
  for (const pod of ['b', 'a'])
    await dnode.rows(`drop tables from ${db}.restarts where pod = '${pod}'`, '?dialect=3');
  await send(2, 3);
  const { head, data } = JSON.parse(await dnode.send('show dropped'));
  const drop = data.find((row) => String(row).includes(`${db}.restarts where pod = 'a'`));
  await dnode.rows(`undo ${drop[head.indexOf('id')]}`);
}

/** The rounds are stored as in `generateFeatures`. */
async function generateLimits(name, root, [dnode]) {
  for (const round of [0, 1]) {
    await dnode.stop('SIGTERM');
    await dnode.start();
    for (const statement of limitStatementsOf(round)) await dnode.rows(statement, '?dialect=3');
    await untilCut(dnode, `sized${round}`);
    await leaveSuccessors(dnode, `metrics${round}`);
  }
  const answers = await record(dnode, LIMIT_QUERIES);
  await dnode.stop(SCENARIOS[name].signal);
  archive(name, root, [dnode.name], { ports: [dnode.port], answers, time: Date.now() });
}

async function runInPostgres(dnode, db, statements) {
  const client = new Client(`postgresql://root:taosdata@127.0.0.1:${dnode.postgresPort}/${db}`);
  await client.connect();
  try {
    for (const statement of statements) await client.query(statement);
  } finally {
    await client.end();
  }
}

/** Leaves tag sets, and an undrop that the mnode has only in its WAL. Neither is in a backup or dump. */
async function leaveOldRecords(dnode) {
  for (const statement of [...tagSetStatements(), ...undropStatements()])
    await dnode.rows(statement, '?dialect=3');
  for (let g = 0; g < TAGGED_TABLES; g++)
    await untilRows(dnode, `explain select v from tagged.m where g = ${g}`, 'tags choose 1 of 4');
  await sleep(3000); // The vnode's version arrives with a status report.
  const { head, data } = JSON.parse(await dnode.send('show cluster vnodes'));
  const vnode = data.find((row) => row[head.indexOf('db')] === 'fleet');
  return {
    undropAnswers: await record(dnode, UNDROP_QUERIES),
    undropVersion: vnode[head.indexOf('version')],
  };
}

/** The rounds are stored as in `generateFeatures`. */
async function generateStatements(name, root, [dnode]) {
  addBackupTarget(root, dnode);
  dnode.configure({ postgresHost: '127.0.0.1', postgresPort: dnode.postgresPort, backupWal: 0 });
  const [answers, droppedAnswers] = [{}, {}];
  for (const round of [0, 1]) {
    await dnode.stop('SIGTERM');
    await dnode.start();
    const { kept, dropped } = databasesOf(round);
    for (const statement of nativeStatementsOf(round)) await dnode.rows(statement, '?dialect=3');
    for (const db of [kept, dropped]) {
      await runInPostgres(dnode, db, postgresStatementsOf(db));
      await untilRows(dnode, `select count(*) from ${db}.sums`, '[[2]]');
    }
    Object.assign(answers, await record(dnode, statementQueriesOf(kept)));
    Object.assign(droppedAnswers, await record(dnode, statementQueriesOf(dropped)));
    await dnode.rows(`drop database ${dropped}`);
  }
  await dnode.rows('backup cluster');
  dumpAll(root, dnode);
  const ofRecords = release === '23370ccc' ? await leaveOldRecords(dnode) : {};
  await dnode.stop(SCENARIOS[name].signal);
  const expected = {
    ports: [dnode.port],
    answers,
    droppedAnswers,
    ...ofRecords,
    time: Date.now(),
  };
  archive(name, root, [dnode.name, 'backups', 'dump'], expected);
}

/** The rounds are stored as in `generateFeatures`. */
async function generateGrants(name, root, [dnode]) {
  addBackupTarget(root, dnode);
  dnode.configure({ backupWal: 0 });
  for (const round of [0, 1]) {
    await dnode.stop('SIGTERM');
    await dnode.start();
    for (const statement of grantStatementsOf(round)) await dnode.rows(statement, '?dialect=3');
  }
  await dnode.rows('backup cluster');
  const answers = await record(dnode, ['show user privileges']);
  await dnode.stop(SCENARIOS[name].signal);
  const expected = { ports: [dnode.port], answers, time: Date.now() };
  archive(name, root, [dnode.name, 'backups'], expected);
}

for (const name of chosen.length > 0 ? chosen : Object.keys(SCENARIOS)) {
  const root = fs.mkdtempSync(path.join(tmpdir(), 'tdnode-release-'));
  const { count, write = generate } = SCENARIOS[name];
  const dnodes = Array.from({ length: count }, (_, i) => new Dnode(root, i + 1));
  try {
    await write(name, root, dnodes);
  } finally {
    await stopAll(dnodes, 'SIGKILL');
    fs.rmSync(root, { recursive: true });
  }
}
