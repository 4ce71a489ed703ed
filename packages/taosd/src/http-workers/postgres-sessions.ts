/** Connects the PostgreSQL sessions of an HTTP worker to the session table in the main thread. */
import { NetworkError, clientOf, serve } from '@tdnode/contracts';
import {
  createPostgresSessions,
  type PostgresServer,
  type PostgresSessions,
  type SessionThread,
  type SessionsOptions,
} from '@tdnode/postgres';
import type { ThreadCalls } from '@tdnode/rpc';
import { sessionCalls, sessionTableCalls } from './calls.ts';

/** The main thread's side. The returned function frees the places of a worker that has exited. */
export function serveSessionTable(
  channel: ThreadCalls,
  table: PostgresServer['table'],
): () => void {
  const worker = clientOf(sessionCalls, channel);
  let hasExited = false;
  const thread: SessionThread = {
    cancel: (pid) => unlessExited(worker.cancel(pid), undefined),
    evictIfIdle: (pid) => unlessExited(worker.evictIfIdle(pid), true),
  };
  const directory = table.directoryOf(thread);
  serve(channel, sessionTableCalls, {
    ...directory,
    enter: async (address) => {
      const key = await directory.enter(address);
      if (hasExited) table.forget(thread); // while it waited for an eviction
      return key;
    },
  });
  return () => {
    hasExited = true;
    table.forget(thread);
  };
}

/** Resolves with `otherwise` if the worker exits during the call, which closes all its sessions. */
async function unlessExited<T>(response: Promise<T>, otherwise: T): Promise<T> {
  try {
    return await response;
  } catch (error) {
    if (error instanceof NetworkError) return otherwise;
    throw error;
  }
}

/** The worker's side. It loads package `postgres` with the first connection. */
export function workerSessions(
  channel: ThreadCalls,
  options: () => SessionsOptions,
): Pick<PostgresSessions, 'adopt' | 'close'> {
  let sessions: PostgresSessions | undefined;
  const loaded = (): PostgresSessions =>
    (sessions ??= createPostgresSessions(options(), clientOf(sessionTableCalls, channel)));
  serve(channel, sessionCalls, {
    cancel: (pid) => loaded().cancel(pid),
    evictIfIdle: (pid) => loaded().evictIfIdle(pid),
  });
  return { adopt: (socket) => loaded().adopt(socket), close: async () => sessions?.close() };
}
