/** Makes the work of Node.js's other threads end at times that the task queue decides. */
import crypto from 'node:crypto';
import dns from 'node:dns/promises';
import files from 'node:fs/promises';
import { createRequire } from 'node:module';
import zlib from 'node:zlib';
import type { TaskQueue } from './task-queue.ts';

const LOOPBACK = { address: '127.0.0.1', family: 4 };
const FILE_CALLS = ['open', 'rename', 'rm', 'access', 'readdir', 'stat', 'mkdir', 'readFile'];
const HANDLE_CALLS = ['writeFile', 'datasync', 'sync', 'close', 'stat', 'read'];
const SUBTLE_CALLS = ['importKey', 'deriveBits', 'digest', 'sign'];

type AnyFunction = (...parameters: unknown[]) => unknown;

/** Replaces the asynchronous calls that servers make, other than those of sockets and timers. */
export function simulateThreadPool(queue: TaskQueue): void {
  for (const name of ['scrypt', 'pbkdf2', 'hkdf']) runAsTask(queue, crypto, name);
  for (const name of ['gzip', 'gunzip']) runAsTask(queue, zlib, name);
  runAlone(queue, createRequire(import.meta.url)('snappy') as object, ['compress', 'uncompress']);
  // PostgreSQL's client logs in with these.
  runAlone(queue, crypto.webcrypto.subtle, SUBTLE_CALLS);

  // Backups go to a real folder.
  runAlone(queue, files, FILE_CALLS);
  const { open } = files;
  files.open = async (...parameters) => runAlone(queue, await open(...parameters), HANDLE_CALLS);
  runAlone(queue, Reflect.get(globalThis, 'WebAssembly') as object, ['compile', 'instantiate']);

  const lookup = async (_host: string, options?: { all?: boolean }): Promise<unknown> =>
    options?.all === true ? [LOOPBACK] : LOOPBACK;
  Object.assign(dns, { lookup });

  // A compressed response would go through zlib's streams, which have no synchronous twin.
  const realFetch = fetch;
  globalThis.fetch = (url, options = {}) => {
    const headers = new Headers(options.headers);
    headers.set('accept-encoding', 'identity');
    return realFetch(url, { ...options, headers });
  };
}

/** Replaces a function with a callback by a task that runs its synchronous twin. */
function runAsTask(queue: TaskQueue, module: object, name: string): void {
  const twin = Reflect.get(module, `${name}Sync`) as AnyFunction;
  const value = (...parameters: unknown[]): void => {
    const done = parameters.pop() as AnyFunction;
    queue.after(0, () => {
      let result: unknown;
      try {
        result = twin(...parameters);
      } catch (error) {
        return void done(error);
      }
      done(null, result);
    });
  };
  Object.defineProperty(module, name, { value, enumerable: true, configurable: true });
}

function runAlone<Owner extends object>(queue: TaskQueue, owner: Owner, names: string[]): Owner {
  for (const name of names) {
    const call = (Reflect.get(owner, name) as AnyFunction).bind(owner);
    Reflect.set(owner, name, (...parameters: unknown[]) =>
      queue.alone(async () => call(...parameters)),
    );
  }
  return owner;
}
