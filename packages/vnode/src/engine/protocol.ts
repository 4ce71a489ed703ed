/**
 * The messages between client threads and an engine. Control messages are plain objects; rows and
 * results are transferred ArrayBuffers.
 *
 * A chunk holds the writes of one vnode in WAL layout: a 32-byte header, the payload, and padding
 * to 8 bytes. Until the WAL fills in the header, it holds only the payload length (u32 at 0) and
 * the record type (u8 at 8).
 */
import type { MessagePort } from 'node:worker_threads';
import {
  CorruptionError,
  ErrorCode,
  TaosError,
  reportIfBug,
  type ThreadStall,
  type LogEntry,
  type VgId,
} from '@tdnode/common';
import { RedirectError, type WriteResult } from '@tdnode/contracts';
import type { LinkSettings, Role, SendLane } from '@tdnode/sync';
import type { EngineMethod, EngineRead, EngineRequest } from './engine-calls.ts';
import type { WireError } from './wire-error.ts';

/**
 * A replication frame (a message between replicas) for the dnode `peer`. Its buffer is reused, so a
 * receiver that keeps the bytes must copy them.
 */
export interface ReplicaFrame {
  readonly vgId: VgId;
  readonly peer: number;
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly lane: SendLane;
}

/**
 * A run for one dnode: frames packed into one buffer, as `visitFrames` reads them. Its lane is
 * `lazy` (it may wait briefly to be batched) only if that of all its frames is.
 */
export type SentRun = readonly [peer: number, lane: SendLane, run: Uint8Array<ArrayBuffer>];

/** Fewer bytes are copied into a message, which is cheaper than transferring their buffer. */
export const MIN_TRANSFER_BYTES = 4 * 1024;

/** Reports a change of a replica's role or term. */
export interface RoleChange {
  readonly vgId: VgId;
  readonly role: Role;
  readonly term: number;
}

/**
 * Maximum number of threads that send requests to an engine. The id of a batch, call or stream,
 * modulo this value, is the number of the requesting thread. The main thread is 0.
 */
export const MAX_REQUESTERS = 64;

/** Opens a stream. `name` is the statement that it belongs to, possibly truncated. */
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

/** A message about an engine's own connections; see `EngineLinks`. */
export type LinkMessage =
  | { readonly kind: 'links'; readonly settings: LinkSettings }
  /** Transfers ownership of a connection's descriptor to the engine. */
  | { readonly kind: 'adopt'; readonly descriptor: number };

/**
 * Messages to an engine. In both directions, lists that small writes never use are omitted when
 * empty, because the cost of cloning a message depends on its number of keys and lists, not on its
 * bytes.
 */
export type ToEngine =
  /** A batch of writes and frames. The response is an `output` with the same batch id. */
  | {
      readonly kind: 'work';
      readonly batchId: number;
      readonly vgIds: readonly VgId[];
      /** One chunk of writes for each of `vgIds`. */
      readonly chunks: readonly ArrayBuffer[];
      /** Runs of frames from other dnodes. */
      readonly frames?: readonly Uint8Array<ArrayBuffer>[];
      /**
       * Buffers of the runs that this engine produced and the main thread has sent, returned for
       * reuse.
       */
      readonly spent?: readonly ArrayBuffer[];
    }
  /** Runs of frames without writes, also from the engine's own connections. There is no response. */
  | {
      readonly kind: 'frames';
      readonly runs: readonly Uint8Array<ArrayBuffer>[];
      readonly spent?: readonly ArrayBuffer[];
    }
  | LinkMessage
  | ReadMessage
  | { readonly kind: 'peerLost'; readonly peer: number }
  /** Attaches another thread, which sends its requests through `port`. */
  | { readonly kind: 'attach'; readonly requester: number; readonly port: MessagePort }
  /** An attached thread has exited, so its streams are cancelled. */
  | { readonly kind: 'detach'; readonly requester: number }
  /** Sets the dnode id. Vnodes do not open before that. */
  | { readonly kind: 'identify'; readonly dnodeId: number }
  | { readonly kind: 'credit'; readonly stream: number; readonly count: number }
  | { readonly kind: 'cancel'; readonly stream: number }
  | CallMessage;

/** A message to which optional fields are still being added. */
export type Draft<Message, Kind> = {
  -readonly [K in keyof Extract<Message, { kind: Kind }>]: Extract<Message, { kind: Kind }>[K];
};

/** Messages from an engine. */
export type FromEngine =
  /** The output of one engine iteration: a drain of the message queue, or a timer tick. */
  | {
      readonly kind: 'output';
      /** One for each batch that was processed. */
      readonly responses: readonly BatchResponse[];
      /** Results of writes that were answered `LATER` or `AFTER_QUORUM`. */
      readonly late?: readonly LateResponse[];
      readonly sent?: readonly SentRun[];
      readonly roles?: readonly RoleChange[];
    }
  | {
      readonly kind: 'rows';
      readonly stream: number;
      readonly batches: readonly Uint8Array[];
      readonly isLast: boolean;
      /**
       * The engine holds memory until the reader has consumed the batches so far. The reader must
       * then send `credit`, or after the last ones `cancel`.
       */
      readonly awaitsReader?: true;
      readonly error?: WireError;
    }
  | {
      readonly kind: 'reply';
      readonly call: number;
      readonly value?: unknown;
      readonly error?: WireError;
    }
  /** A task blocked the engine for longer than its time slice. */
  | { readonly kind: 'stall'; readonly stall: ThreadStall }
  | { readonly kind: 'ready'; readonly vnodes: readonly OpenedVnode[] }
  | ({ readonly kind: 'log' } & LogEntry);

/** Stands in for a write's version when the result follows in a `LateResponse`. */
export const LATER = -1;
/** The form of `LATER` for a write that is logged, and waits for other replicas. */
export const AFTER_QUORUM = -2;

/** The version of a write, its whole result if that has more, or why it failed. */
export type WriteOutcome = number | WriteResult | WireError;

/**
 * The outcomes of a batch's writes, in order of chunks and writes. An outcome is `LATER` or
 * `AFTER_QUORUM` if the write waits for memory, a sync or a quorum.
 */
export type BatchResponse = readonly [batchId: number, ...outcomes: WriteOutcome[]];

/** The result of one write that was answered `LATER`. */
export type LateResponse = readonly [batchId: number, index: number, outcome: WriteOutcome];

/** A vnode that an engine found on disk. */
export interface OpenedVnode {
  readonly vgId: VgId;
  /** Why it failed to open, if it did. */
  readonly error: WireError | undefined;
  /** This and `optionsHash` are undefined if the vnode's configuration cannot be read. */
  readonly db: string | undefined;
  readonly optionsHash: number | undefined;
}

export type { WireError };

/**
 * Flow control window: how many batches of one stream an engine sends before it needs a `credit`
 * message, with which the reader allows more.
 */
export const STREAM_CREDIT = 8;

/**
 * Serializes an error. A CorruptionError becomes TDB_FILE_CORRUPTED, and any other error that is
 * not a TaosError becomes VND_APP_ERROR.
 */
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
  reportIfBug(error);
  const code =
    error instanceof CorruptionError ? ErrorCode.TDB_FILE_CORRUPTED : ErrorCode.VND_APP_ERROR;
  const { message, detail } = new TaosError(code, undefined, {
    detail: error instanceof Error ? error.message : String(error),
  });
  return { code, text: message, detail };
}

/** The inverse of `toWire`. */
export function fromWire(wire: WireError): TaosError {
  if (wire.where !== undefined) return new RedirectError(wire.where, wire.detail);
  return new TaosError(
    wire.code,
    wire.text,
    wire.detail === undefined ? {} : { detail: wire.detail },
  );
}
