/**
 * What the main thread and an engine say to each other. Control messages are plain objects; rows and results
 * are ArrayBuffers that change their owner.
 *
 * A chunk of writes holds the writes of one vnode, as its log will have them: a room of 32 bytes, the payload,
 * padding to 8. Until the log fills the room it says how long the payload is (u32 at 0) and what it is
 * (u8 at 8: the record's type).
 */
import type { MessagePort } from 'node:worker_threads';
import {
  CorruptionError,
  ErrorCode,
  TaosError,
  type HeldThread,
  type LogEntry,
  type VgId,
} from '@tdnode/common';
import { RedirectError } from '@tdnode/contracts';
import type { Role, SendLane } from '@tdnode/sync';
import type { EngineMethod, EngineRead, EngineRequest } from './engine-calls.ts';

/** A frame of a replica on its way to another dnode. Who wants to keep its bytes copies them. */
export interface ReplicaFrame {
  readonly vgId: VgId;
  readonly peer: number;
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly lane: SendLane;
}

/** Frames for one dnode, as `visitFrames` reads them. A run is lazy when all its frames are. */
export interface SentRun {
  readonly peer: number;
  readonly lane: SendLane;
  readonly run: Uint8Array<ArrayBuffer>;
}

/** The role or the term of a vnode's replica changed. */
export interface RoleChange {
  readonly vgId: VgId;
  readonly role: Role;
  readonly term: number;
}

/**
 * Threads that may ask an engine. The number of a flush, a call or a stream leaves that of its asker when it is divided by this; the
 * main thread, which starts the engines, is 0.
 */
export const ASKERS = 64;

/** Opens a stream. `name`: the statement that it is part of, or its beginning. */
export type ReadMessage = EngineRead & {
  readonly kind: 'read';
  readonly stream: number;
  readonly name: string;
};

/** Invokes one of `EngineCalls`. */
export interface CallMessage<K extends EngineMethod = EngineMethod> {
  readonly kind: 'call';
  readonly call: number;
  readonly method: K;
  readonly request: EngineRequest<K>;
}

/**
 * Main thread → engine. Here and in answers, lists that small writes never fill are left out when they are empty: what a message
 * costs both threads grows with its names and lists, not with its bytes.
 */
export type ToEngine =
  /** All that came since the last one; answered by a `turn` that names the flush. */
  | {
      readonly kind: 'work';
      readonly flush: number;
      readonly vgIds: readonly VgId[];
      /** Writes, a chunk for each of `vgIds`. */
      readonly chunks: readonly ArrayBuffer[];
      /** Frames of other dnodes' replicas, as runs. */
      readonly frames?: readonly Uint8Array<ArrayBuffer>[];
      /** Buffers of runs of this engine that have been sent. */
      readonly spent?: readonly ArrayBuffer[];
    }
  | ReadMessage
  | { readonly kind: 'peerLost'; readonly peer: number }
  /** Another thread asks by itself from now on. */
  | { readonly kind: 'visitor'; readonly asker: number; readonly port: MessagePort }
  /** Another thread has gone: nobody reads what it asked for. */
  | { readonly kind: 'left'; readonly asker: number }
  /** Which dnode this is; before, vnodes do not open. */
  | { readonly kind: 'identify'; readonly dnodeId: number }
  | { readonly kind: 'credit'; readonly stream: number; readonly count: number }
  | { readonly kind: 'cancel'; readonly stream: number }
  | CallMessage;

/** Engine → main thread. */
export type FromEngine =
  /** Everything that one drain of the mailbox, or time, brought forth. */
  | {
      readonly kind: 'turn';
      /** Each flush that was taken. */
      readonly answers: readonly FlushAnswer[];
      /** Answers that were still due: of the write `index` of each flush. */
      readonly late?: readonly LateAnswer[];
      readonly sent?: readonly SentRun[];
      readonly roles?: readonly RoleChange[];
    }
  | {
      readonly kind: 'rows';
      readonly stream: number;
      readonly batches: readonly Uint8Array[];
      readonly isLast: boolean;
      readonly error?: WireError;
    }
  | {
      readonly kind: 'reply';
      readonly call: number;
      readonly value?: unknown;
      readonly error?: WireError;
    }
  /** Something held the engine longer than its slice. */
  | { readonly kind: 'held'; readonly held: HeldThread }
  | { readonly kind: 'ready'; readonly vnodes: readonly OpenedVnode[] }
  | ({ readonly kind: 'log' } & LogEntry);

/** In place of a version: the answer comes later, in a `late`. */
export const LATER = -1;

/**
 * Versions of the writes of one flush, in order of chunks and writes; 0 where `errors` has the index, LATER where the
 * answer waits for other replicas.
 */
export interface FlushAnswer {
  readonly flush: number;
  readonly versions: readonly number[];
  readonly errors: readonly [number, WireError][];
}

/** The answer to one write that had to wait. */
export interface LateAnswer {
  readonly flush: number;
  readonly index: number;
  readonly version: number;
  readonly error: WireError | undefined;
}

/** A vnode that an engine found on disk. */
export interface OpenedVnode {
  readonly vgId: VgId;
  /** Why it does not serve; undefined: it does. */
  readonly error: WireError | undefined;
  /** Both of its configuration; undefined: that cannot be read. */
  readonly db: string | undefined;
  readonly optionsHash: number | undefined;
}

/** An error on its way between threads. */
export interface WireError {
  readonly code: number;
  readonly text: string;
  readonly detail: string | undefined;
  /** Of a redirect: who should be asked. */
  readonly where?: readonly string[];
}

/** Batches an engine sends of one stream before the reader asks for more. */
export const STREAM_CREDIT = 8;

/** An error as it travels; what is not a TaosError is a bug or damage, and says so. */
export function toWire(error: unknown): WireError {
  if (error instanceof TaosError) {
    const { code, message: text, detail } = error;
    return {
      code,
      text,
      detail,
      ...(error instanceof RedirectError ? { where: error.where } : {}),
    };
  }
  const code =
    error instanceof CorruptionError ? ErrorCode.TDB_FILE_CORRUPTED : ErrorCode.VND_APP_ERROR;
  const { message, detail } = new TaosError(code, undefined, {
    detail: error instanceof Error ? error.message : String(error),
  });
  return { code, text: message, detail };
}

/** The error again. */
export function fromWire(wire: WireError): TaosError {
  if (wire.where !== undefined) return new RedirectError(wire.where, wire.detail);
  return new TaosError(
    wire.code,
    wire.text,
    wire.detail === undefined ? {} : { detail: wire.detail },
  );
}
