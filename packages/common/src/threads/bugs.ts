/** Tells bugs from ordinary failures, and passes those of all threads to one listener. */
import { BroadcastChannel, receiveMessageOnPort, type MessagePort } from 'node:worker_threads';
import { ASSERTION_FAILED } from '../errors/assert.ts';

const CHANNEL = 'tdnode:bugs';

/**
 * The error classes that indicate a programming mistake. `SyntaxError` is left out, because it is
 * usually about the input of `JSON.parse`.
 */
const BUG_NAMES: ReadonlySet<string> = new Set(['TypeError', 'RangeError', 'ReferenceError']);
/**
 * Node.js's error codes for a wrong call of its API. With other codes, it uses the classes in
 * `BUG_NAMES` for invalid input.
 */
const BUG_CODES: ReadonlySet<unknown> = new Set([
  'ERR_BUFFER_OUT_OF_BOUNDS',
  'ERR_INVALID_ARG_TYPE',
  'ERR_OUT_OF_RANGE',
]);
const OUT_OF_MEMORY = /allocation failed|could not allocate|out of memory/iu;

/** One error may fail many requests, and pass several handlers. */
const reported = new WeakSet<Error>();
/** Set only in the thread that listens. */
let receive: ((stack: string) => void) | undefined;
let count = 0;

/** A plain `Error` is no bug: sockets, disks, aborts and libraries fail with those. */
function isBug(error: Error): boolean {
  if ('code' in error) return BUG_CODES.has(error.code);
  if (error.name === 'Error') return error.message.startsWith(ASSERTION_FAILED);
  // `fetch` wraps network errors in a `TypeError`.
  if (error.cause !== undefined) return false;
  return BUG_NAMES.has(error.name) && !OUT_OF_MEMORY.test(error.message);
}

/**
 * Has a bug logged and counted, once, and ignores every other error. Code that catches errors of any
 * kind and does not rethrow them must call this, or a conversion that does, such as `errorMessageOf`.
 */
export function reportIfBug(error: unknown): void {
  if (!(error instanceof Error) || !isBug(error) || reported.has(error)) return;
  reported.add(error);
  const stack = error.stack ?? String(error);
  if (receive !== undefined) return receive(stack);
  const channel = new BroadcastChannel(CHANNEL);
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- this is not a window
  channel.postMessage(stack);
  channel.close();
}

/**
 * The log text of an error that no handler expected. It includes the stack, except for a bug, whose
 * stack `reportIfBug` has already reported.
 */
export function describeUnexpected(error: unknown): string {
  reportIfBug(error);
  return error instanceof Error && !isBug(error) ? (error.stack ?? error.message) : String(error);
}

/**
 * Passes the stack of each bug in this process to `listener`. Returns the function that ends this,
 * after passing on what other threads have already sent.
 */
export function listenForBugs(listener: (stack: string) => void): () => void {
  const accept = (stack: string): void => {
    count++;
    listener(stack);
  };
  const channel = new BroadcastChannel(CHANNEL);
  channel.unref();
  // oxlint-disable-next-line unicorn/prefer-add-event-listener -- the channel's type lacks it
  channel.onmessage = (event) => accept((event as { data: string }).data);
  receive = accept;
  return () => {
    // Node.js accepts a channel here, although its types do not.
    const next = () => receiveMessageOnPort(channel as unknown as MessagePort);
    for (let sent = next(); sent !== undefined; sent = next()) accept(sent.message as string);
    channel.close();
    receive = undefined;
  };
}

/** The number of bugs in all threads. Only the thread that listens knows it. */
export function bugCount(): number {
  return count;
}
