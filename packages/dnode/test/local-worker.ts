/** An HTTP worker's `WorkerDnode` and coordinator, on the test's thread. */
import type { Socket } from 'node:net';
import { Coordinator } from '@tdnode/coordinator';
import { WorkerDnode, serveMnode } from '@tdnode/dnode';
import { ThreadCalls, type ThreadMessage } from '@tdnode/rpc';
import type { LocalDnode } from '@tdnode/testcluster';
import { DirectEngineClient } from '@tdnode/vnode';
import { onTestFinished } from 'vitest';
import { cacheCalls, clientOf } from '@tdnode/contracts';

/** A worker of one dnode. */
export interface LocalWorker {
  /** The names of its calls to the main thread. */
  readonly calls: string[];
  readonly coordinator: Coordinator;
  /** Runs a statement, and returns the number of rows that it has written or read. */
  run(text: string): Promise<number>;
  /** Stops serving other dnodes, as at a shutdown. */
  stop(): Promise<void>;
}

function channelPair(onCall: (name: string) => void): [main: ThreadCalls, worker: ThreadCalls] {
  const to = (receive: (messages: readonly ThreadMessage[]) => void): ThreadCalls =>
    new ThreadCalls({
      post: (messages, transfer) => receive(structuredClone(messages, { transfer: [...transfer] })),
      soon: (task) => void setImmediate(task),
    });
  const main: ThreadCalls = to((messages) => worker.receive(messages));
  const worker = to((messages) => {
    for (const message of messages) if ('name' in message) onCall(message.name);
    main.receive(messages);
  });
  return [main, worker];
}

/** Engines in process have no ports, so this worker reaches them through the main thread. */
export function startWorker({ core, log }: LocalDnode): LocalWorker {
  const { dnode: host, config, clock } = core;
  const calls: string[] = [];
  const [main, channel] = channelPair((name) => calls.push(name));
  const sockets: Socket[] = [];
  const withdraw = host.workers.shareConnections(1, (socket) => sockets.push(socket) - 1);
  const dnode = new WorkerDnode({
    requester: 1,
    socketOf: (descriptor) => sockets[descriptor]!,
    transports: host.transports.shared,
    logger: log,
    config,
    main: channel,
    engines: new DirectEngineClient(1),
    clock,
    featureLevel: host.features.current,
  });
  const stopChanges = serveMnode(main, {
    current: () => host.mnode,
    onChange: (listener) => host.mnode.onChange(listener),
    freshness: host.mnode.freshness,
    worker: clientOf(cacheCalls, main),
    grantLease: () => host.mnode.grantLease(host.dnodeId),
    push: (news) => dnode.applyChanges(news),
  });
  const disconnect = host.workers.connect(1, main, (message) => {
    if (message.kind === 'engine') message.port.close();
    else dnode.receive(message);
  });
  const { mnode, vnodes } = dnode;
  const coordinator = new Coordinator({ ...core.coordinatorOptions, mnode, vnodes });
  onTestFinished(async () => {
    await dnode.close();
    channel.end('the test is over');
    stopChanges();
    disconnect();
  });
  const stop = async (): Promise<void> => {
    withdraw();
    await dnode.drain();
    await dnode.close();
  };
  return { calls, coordinator, stop, run: (text) => rowCountOf(coordinator, text) };
}

async function rowCountOf(coordinator: Coordinator, text: string): Promise<number> {
  const result = await coordinator.execute(Buffer.from(text), {
    user: 'root',
    password: '',
    pathDb: undefined,
    dialect: undefined,
    signal: undefined,
    clientAddress: '127.0.0.1',
  });
  if (result.kind === 'affected') return result.rows;
  let rows = 0;
  for await (const batch of result.batches) rows += batch.rows;
  return rows;
}
