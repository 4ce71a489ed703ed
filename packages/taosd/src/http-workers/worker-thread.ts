/**
 * Entry point of an HTTP worker: a REST server and PostgreSQL's sessions, without listeners of
 * their own, and a coordinator.
 */
import { Socket } from 'node:net';
import { parentPort, workerData } from 'node:worker_threads';
import {
  ReloadableRemotes,
  ResourcePool,
  SharedSettings,
  assert,
  collectWhenIdle,
  collectWhenTight,
  systemClock,
  threadLogger,
} from '@tdnode/common';
import { clientOf, operationCalls, serve, sharedLevel } from '@tdnode/contracts';
import { WorkerDnode } from '@tdnode/dnode';
import { RestServer } from '@tdnode/http';
import { SLOW_MS, StatementMeter } from '@tdnode/monitor';
import { Protocols } from '@tdnode/protocols';
import { ReloadableTls, ThreadCalls } from '@tdnode/rpc';
import {
  Audit,
  Coordinator,
  RunningWork,
  CurrentDatabases,
  MergeThreads,
} from '@tdnode/coordinator';
import {
  clientRoutes,
  consoleRoutes,
  capsOf,
  postgresSettings,
  spillFolderOf,
  coordinatorSettings,
  restDefaults,
  restSettings,
  subscribeSettings,
  transferRoutes,
} from '@tdnode/server';
import { DirectEngineClient, nodeScheduler } from '@tdnode/vnode';
import { webSocketRoutes } from '@tdnode/websocket';
import { watchThreads } from '../watchdog/thread-stalls.ts';
import { mainCalls, workerCalls } from './calls.ts';
import { ConnectionCounts } from './connections.ts';
import type { ClientPort, HttpWorkerData, WorkerMessage } from './http-workers.ts';
import { workerSessions } from './postgres-sessions.ts';

/** Interval between reports of counters to the main thread. */
const REPORT_MS = 250;
/** How much of a statement is logged, in bytes or characters. */
const MAX_LOGGED_SQL = 1024;

const port = parentPort;
assert(port !== null, 'this module runs in a worker thread');
const {
  config,
  index,
  httpThreads,
  pool: poolHandle,
  connections: cells,
} = workerData as HttpWorkerData;
const featureLevel = sharedLevel((workerData as HttpWorkerData).featureLevel);
const settings = new SharedSettings((workerData as HttpWorkerData).settings);

const channel = new ThreadCalls({
  post: (parcels, transfer) => port.postMessage(parcels, transfer as ArrayBuffer[]),
  soon: (task) => void setImmediate(task),
});

/** Calls do not fail for lack of a peer, because the main thread outlives this one. */
const main = clientOf(mainCalls, channel);

const logger = threadLogger(`http-${index}`, (entry) => void main.log(entry));

/** Truncates a statement for the log. */
function truncateSql<T extends string | Uint8Array>(sql: T): T {
  return sql.slice(0, MAX_LOGGED_SQL) as T;
}

watchThreads(({ ms, by }) => void main.heldThread({ thread: 'http', ms, by: truncateSql(by) }));

const clock = systemClock;
const engines = new DirectEngineClient(index, nodeScheduler, capsOf(config).writes);
const dnode = new WorkerDnode({
  requester: index,
  config,
  main: channel,
  engines,
  transports: (workerData as HttpWorkerData).transports,
  socketOf: (fd) => new Socket({ fd }),
  clock,
  logger,
  featureLevel,
});
const { mnode, vnodes } = dnode;
const operations = clientOf(operationCalls, channel);
const pool = new ResourcePool(poolHandle);
const work = new RunningWork(clock, { first: index + 1, step: httpThreads }, pool);
const use = new CurrentDatabases(clock);
use.share((choice) => main.use(choice));
const meter = new StatementMeter();
const audit = new Audit(logger, clock);
const merges = MergeThreads.over(pool, spillFolderOf(config), logger);
const remotes = new ReloadableRemotes((workerData as HttpWorkerData).remotes);

const sql = new Coordinator({
  ...coordinatorSettings(config, settings, { httpThreads, clock, logger, remotes }),
  mnode,
  vnodes,
  featureLevel,
  endPoints: () => dnode.endPoints,
  pool,
  merges,
  work,
  use,
  audit,
  setVariable: (name, value) => void operations.setVariable({ name, value }),
  observer: (event) => {
    meter.note(event);
    if (event.elapsedMs >= SLOW_MS)
      void main.slowStatement({ ...event, sql: truncateSql(event.sql) });
  },
});
const protocols = new Protocols(sql, clock, logger);

/** Streams a user's console events from the main thread. */
async function* follow(user: string, signal: AbortSignal): AsyncGenerator<string> {
  const lines = main.follow({ user });
  signal.addEventListener('abort', () => lines.cancel());
  for await (const line of lines) yield Buffer.from(line).toString();
}

const { pem } = workerData as HttpWorkerData;
const tls = pem === undefined ? undefined : new ReloadableTls(pem);

const rest = new RestServer({
  ...restSettings(config, httpThreads, tls),
  ...restDefaults(settings),
  service: sql,
  subscriptions: subscribeSettings(config, httpThreads, sql),
  logger,
  isReady: () => main.ready(),
  isHealthy: () => main.healthy(),
  metrics: (user) => main.metrics({ user }),
  checkStatusLogin: (login, { address }) => main.checkStatusLogin({ login, address }),
  routes: [
    clientRoutes(sql),
    ...protocols.routes,
    ...consoleRoutes({ isFull: false, follow }),
    transferRoutes({ data: sql, mnode, clock, brokers: () => remotes.of('mqttBroker') }),
  ],
  sockets: webSocketRoutes(sql, clock),
});

const postgres = workerSessions(channel, () => ({
  ...postgresSettings(config, tls),
  threads: httpThreads - 1,
  service: sql,
  work,
  logger,
}));

function receive(message: WorkerMessage): void {
  if (message.kind === 'parcels') channel.receive(message.parcels);
  else if (message.kind === 'connection') serveConnection(message.port, message.descriptor);
  else if (message.kind === 'certificate') tls?.replace(message.pem);
  else if (message.kind === 'remotes') remotes.replace(message.remotes);
  else dnode.receive(message);
}

/** Serves a connection that the main thread has already accepted and counted. */
function serveConnection(clientPort: ClientPort, fd: number): void {
  const isRest = clientPort === 'rest';
  const socket = new Socket({ fd, readable: true, writable: true, allowHalfOpen: isRest });
  const connections = new ConnectionCounts(httpThreads, cells[clientPort]);
  socket.once('close', () => connections.decrement(index));
  socket.setNoDelay(true);
  (isRest ? rest : postgres).adopt(socket);
}

const countsNow = () => ({ ...protocols.counts, refusedLogins: audit.refusedLogins });
let reported = countsNow();

/** Sends the main thread the counter increments since the last report, if there are any. */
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
    void main.report({ ...news, statements: Array.from(meter.take()) });
}
setInterval(reportCounts, REPORT_MS).unref();

serve(channel, operationCalls, {
  work: () => work.list(),
  kill: (target) => work.kill(target),
  setVariable: () => {}, // the main thread owns the settings
});
serve(channel, workerCalls, {
  use: (choice) => use.learn(choice),
  news: (news) => dnode.applyChanges(news),
  reportNow: reportCounts,
  open: () => rest.open(),
  close: async () => {
    await Promise.all([rest.close(), postgres.close(), dnode.drain()]);
    await protocols.close();
    await dnode.close();
    merges.close();
    reportCounts();
  },
});

port.on('message', receive);
collectWhenIdle();
collectWhenTight(pool);
