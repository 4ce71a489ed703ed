/**
 * The bytes with which a thread's connection begins, before TLS and HTTP. They tell the accepting
 * main thread to which of its threads it must hand the socket, which is impossible once TLS has
 * begun. That thread responds with one byte, and then authenticates the dialler as usual.
 */
import { connect, type Socket } from 'node:net';
import { ByteReader, ByteWriter } from '@tdnode/common';
import type { PeerAddress } from './peer.ts';

/** The first byte, and the response. It begins neither an HTTP request nor a TLS record. */
const MARK = 0xd7;
/** The length of `Preamble.ticket`. */
export const TICKET_BYTES = 16;
const PREAMBLE_BYTES = 8 + TICKET_BYTES;
const KINDS = ['engine', 'worker'] as const;

/** One of the engines or HTTP workers of a dnode. Each kind counts from 0. */
export interface LinkThread {
  readonly kind: (typeof KINDS)[number];
  readonly index: number;
}

/** The thread that a dialler asks for. */
export interface Preamble {
  readonly from: number;
  readonly thread: LinkThread;
  /** From the acceptor's `ThreadOffer`. It keeps unauthenticated clients from occupying a thread. */
  readonly ticket: Uint8Array;
}

/** The thread's name in the signed upgrade request, and in the log. */
export function threadName({ kind, index }: LinkThread): string {
  return `${kind}-${index}`;
}

function encodePreamble({ from, thread, ticket }: Preamble): Uint8Array {
  const writer = new ByteWriter(PREAMBLE_BYTES);
  writer.u8(MARK);
  writer.u8(KINDS.indexOf(thread.kind));
  writer.u16(thread.index);
  writer.u32(from);
  writer.bytes(ticket);
  return writer.view();
}

function parsePreamble(bytes: Uint8Array): Preamble | undefined {
  const reader = new ByteReader(bytes);
  reader.skip(1);
  const kind = KINDS[reader.u8()];
  const index = reader.u16();
  const from = reader.u32();
  const ticket = reader.bytes(TICKET_BYTES);
  const isValid = kind !== undefined && reader.error === undefined && reader.remaining === 0;
  return isValid ? { from, thread: { kind, index }, ticket } : undefined;
}

/**
 * Reads the preamble of a new connection. Calls `done` with it, or with undefined and nothing
 * consumed if the connection begins otherwise. Destroys one that is malformed or too slow.
 */
export function readPreamble(
  socket: Socket,
  timeoutMs: number,
  done: (preamble: Preamble | undefined) => void,
): void {
  const giveUp = (): void => void socket.destroy();
  const timer = setTimeout(giveUp, timeoutMs);
  let bytes = Buffer.alloc(0);
  const onReadable = (): void => {
    const more = socket.read() as Buffer | null;
    if (more === null) return;
    bytes = Buffer.concat([bytes, more]);
    if (bytes[0] === MARK && bytes.length < PREAMBLE_BYTES) return;
    clearTimeout(timer);
    socket.off('readable', onReadable).off('end', giveUp);
    if (bytes[0] !== MARK) {
      socket.unshift(bytes);
      return done(undefined);
    }
    const preamble = parsePreamble(bytes);
    if (preamble === undefined) giveUp();
    else done(preamble);
  };
  socket.on('readable', onReadable).on('end', giveUp).on('error', giveUp);
  socket.once('close', () => clearTimeout(timer));
}

/**
 * Tells the dialler that the requested thread has the socket. The dialler sends nothing more until
 * then, so the main thread cannot consume bytes that are meant for that thread.
 */
export function acceptPreamble(socket: Socket): void {
  socket.write(Uint8Array.of(MARK));
}

/** Connects to a thread of a dnode, and resolves when that thread has the socket. */
export function connectToThread(
  { host, port }: PeerAddress,
  preamble: Preamble,
  timeoutMs: number,
): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, noDelay: true });
    const timer = setTimeout(() => socket.destroy(new Error('no response')), timeoutMs);
    socket.on('error', reject).once('close', () => {
      clearTimeout(timer);
      reject(new Error('that thread takes no connections now'));
    });
    socket.once('data', (response: Buffer) => {
      clearTimeout(timer);
      if (response.length === 1 && response[0] === MARK) resolve(socket);
      else socket.destroy(new Error('the port speaks another protocol'));
    });
    socket.write(encodePreamble(preamble));
  });
}
