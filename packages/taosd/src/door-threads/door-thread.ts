/** Entry of a door thread: a REST server without a port, over a coordinator whose metadata and vnodes the main thread passes on. */
import { Socket } from 'node:net';
import { parentPort, workerData } from 'node:worker_threads';
import {
  MemoryLedger,
  assert,
  collectAtRest,
  collectWhenTight,
  systemClock,
  systemRandom,
  threadLogger,
} from '@tdnode/common';
import { RestServer } from '@tdnode/http';
import { SLOW_MS, StatementMeter } from '@tdnode/monitor';
import { Protocols } from '@tdnode/protocols';
import {
  ReloadableTls,
  RemoteDnodeOperations,
  RemoteMnodeService,
  ThreadCalls,
  registerDnodeOperations,
  type Call,
} from '@tdnode/rpc';
import { Audit, Coordinator, MergeThreads, QueryRoom, RunningWork, UseMemory } from '@tdnode/taosc';
import { VisitedEngines, engineAt, nodeScheduler } from '@tdnode/vnode';
import { webSocketRoutes } from '@tdnode/websocket';
import { consoleRoutes } from '../console.ts';
import { capsOf } from '../memory-limit.ts';
import { watchThreads } from '../monitoring.ts';
import { coordinatorSettings, restSettings, subscribeSettings } from '../serving.ts';
import {
  askMetrics,
  askReady,
  catalogNews,
  closeDoor,
  followCluster,
  heldThread,
  logLine,
  openDoor,
  report,
  reportNow,
  slowStatement,
  useDatabase,
} from './calls.ts';
import { ConnectionCounts } from './connections.ts';
import type { DoorData, ToDoor } from './door-threads.ts';
import { NearVnodes } from './near-vnodes.ts';

/** How often the main thread is told what was counted. */
const REPORT_MS = 250;
/** Bytes or characters of a statement that go to the log. */
const QUOTED = 1024;

const port = parentPort;
assert(port !== null, 'door-thread is the entry of a worker thread');
const { config, index, doors, room: share, connections: cells, solitude } = workerData as DoorData;

const main = new ThreadCalls({
  post: (parcels, transfer) => port.postMessage(parcels, transfer as ArrayBuffer[]),
  soon: (task) => void setImmediate(task),
});

/** Asks the main thread; it answers as long as this one lives. */
function ask<Q, R>(call: Call<Q, R>, request: Q): Promise<R> {
  return main.call('', call, request);
}

/** Tells the main thread something. */
function tell<Q>(call: Call<Q, void>, news: Q): void {
  void ask(call, news);
}

const logger = threadLogger(`http-${index}`, (entry) => tell(logLine, entry));

/** The beginning of a statement, for the log. */
function beginningOf<T extends string | Uint8Array>(sql: T): T {
  return sql.slice(0, QUOTED) as T;
}

watchThreads(({ ms, by }) => tell(heldThread, { thread: 'door', ms, by: beginningOf(by) }));

const clock = systemClock;
const mnode = new RemoteMnodeService({
  client: main,
  mnodes: () => [''],
  clock,
  random: systemRandom,
  searchMs: 0, // the main thread looks for the master
});
const engines = new VisitedEngines(index, nodeScheduler, capsOf(config).writes);
const vnodes = new NearVnodes(main, engines, solitude);
const operations = new RemoteDnodeOperations(main, () => '');
const work = new RunningWork(clock, { first: index + 1, step: doors });
const use = new UseMemory(clock);
use.share((choice) => ask(useDatabase, choice));
const meter = new StatementMeter();
const audit = new Audit(logger, clock);
const merges = MergeThreads.over(QueryRoom.shared(share), logger);

const sql = new Coordinator({
  ...coordinatorSettings(config, doors, logger),
  mnode,
  vnodes,
  merges,
  work,
  use,
  audit,
  setVariable: (name, value) => void operations.setVariable(0, name, value),
  observer: (event) => {
    meter.note(event);
    if (event.elapsedMs >= SLOW_MS) tell(slowStatement, { ...event, sql: beginningOf(event.sql) });
  },
});
const protocols = new Protocols(sql, clock, logger);

/** The lines that the main thread has for a user's console. */
async function* follow(user: string, signal: AbortSignal): AsyncGenerator<string> {
  const lines = main.stream('', followCluster, { user });
  signal.addEventListener('abort', () => lines.cancel());
  for await (const line of lines) yield Buffer.from(line).toString();
}

const { pem } = workerData as DoorData;
const tls = pem === undefined ? undefined : new ReloadableTls(pem);

const rest = new RestServer({
  ...restSettings(config, doors, tls),
  service: sql,
  subscriptions: subscribeSettings(config, doors, sql),
  logger,
  isReady: () => ask(askReady, undefined),
  metrics: (user) => ask(askMetrics, { user }),
  routes: [...protocols.routes, ...consoleRoutes({ isFull: false, follow })],
  sockets: webSocketRoutes(sql, clock),
});

function receive(message: ToDoor): void {
  if (message.kind === 'parcels') main.receive(message.parcels);
  else if (message.kind === 'connection') take(message.descriptor);
  else if (message.kind === 'certificate') tls?.replace(message.pem);
  else engines.connect(message.engine, message.engines, engineAt(message.port));
}

const connections = new ConnectionCounts(doors, cells);

/** Serves a connection that the main thread has accepted; it has counted it. */
function take(descriptor: number): void {
  const how = { fd: descriptor, readable: true, writable: true, allowHalfOpen: true };
  const socket = new Socket(how);
  socket.once('close', () => connections.leave(index));
  socket.setNoDelay(true);
  rest.take(socket);
}

const countsNow = () => ({ ...protocols.counts, refusedLogins: audit.refusedLogins });
let reported = countsNow();

/** Tells the main thread what was counted since the last time, if anything. */
function reportCounts(): void {
  const now = countsNow();
  const news = {
    points: now.points - reported.points,
    refusedPoints: now.refusedPoints - reported.refusedPoints,
    refusedSeries: now.refusedSeries - reported.refusedSeries,
    unstoredItems: now.unstoredItems - reported.unstoredItems,
    refusedLogins: now.refusedLogins - reported.refusedLogins,
  };
  reported = now;
  if (meter.totalOfAll() > 0 || Object.values(news).some((count) => count > 0))
    tell(report, { ...news, statements: Array.from(meter.take()) });
}
setInterval(reportCounts, REPORT_MS).unref();

registerDnodeOperations(
  main,
  {
    work: async () => work.list(),
    kill: async (_dnodeId, target) => work.kill(target),
    setVariable: async () => undefined, // the main thread has the settings
  },
  () => 0,
);
main.handle(useDatabase, async (choice) => use.learn(choice));
main.handle(catalogNews, async (news) => mnode.hear(news));
main.handle(reportNow, async () => reportCounts());
main.handle(openDoor, async () => rest.open());
main.handle(closeDoor, async () => {
  await rest.close();
  await protocols.close();
  merges.close();
  reportCounts();
});

port.on('message', receive);
collectAtRest();
collectWhenTight(new MemoryLedger((workerData as DoorData).ledger));
