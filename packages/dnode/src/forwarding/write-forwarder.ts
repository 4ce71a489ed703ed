import {
  ErrorCode,
  InFlightMap,
  TaosError,
  scaledTimeoutMs,
  type Clock,
  type VgId,
  type Timer,
} from '@tdnode/common';
import {
  NetworkError,
  type VnodeService,
  type WriteKind,
  type WriteResult,
} from '@tdnode/contracts';
import {
  NO_VGROUP,
  failedFrame,
  readWriteFrame,
  writeFrameHeader,
  writtenFrame,
} from './write-frames.ts';

/** Limit of writes in flight to one dnode. Further ones are rejected, and the caller retries. */
const MAX_IN_FLIGHT = 4096;
/** Timeout for a dnode that is connected but does not respond, as when its disk has stalled. */
const DEADLINE_MS = 30_000;
/** Interval between deadline checks. */
const DEADLINE_CHECK_MS = 1_000;
/** How long a stopping dnode waits for its engines to finish the writes of other dnodes. */
const CLOSE_GRACE_MS = 5_000;

/** Dependencies of `WriteForwarder`. */
export interface WriteForwarderOptions {
  /**
   * Sends a frame to a dnode, copying its parts. Returns false if the transport did not accept it.
   */
  readonly send: (dnodeId: number, vgId: number, parts: readonly Uint8Array[]) => boolean;
  /** The vnodes of this dnode. */
  readonly vnodes: Pick<VnodeService, 'write'>;
  readonly clock: Clock;
  /** `electionTimeout` of taos.cfg, with which deadlines grow; omitted: its default. */
  readonly electionTimeoutMs?: number | undefined;
}

interface PendingWrite {
  readonly request: number;
  readonly resolve: (result: WriteResult) => void;
  readonly reject: (error: unknown) => void;
  /** On the monotonic clock. */
  readonly deadline: number;
}

/**
 * Forwards writes to the vnodes of other dnodes, and executes the writes that those dnodes forward,
 * over the replication connections. This avoids HTTP and a signature per write, and all frames of
 * one event loop iteration leave as one message per dnode. Each write gets its own response.
 *
 * If its connection breaks, a write fails with an error that says it may have been applied. If the
 * transport rejects it, the error says that it was not applied. Writes in flight to a dnode are
 * bounded in number here, and in bytes by the transport.
 */
export class WriteForwarder {
  readonly #options: WriteForwarderOptions;
  readonly #deadlineMs: number;
  /** By dnode id and request id. */
  readonly #inFlight = new Map<number, InFlightMap<PendingWrite>>();
  #lastRequest = 0;
  #timer: Timer | undefined;
  /** The number of incoming writes that the engines have not finished. */
  #running = 0;
  #isClosing = false;
  #onIdle: (() => void) | undefined;

  constructor(options: WriteForwarderOptions) {
    this.#options = options;
    this.#deadlineMs = scaledTimeoutMs(DEADLINE_MS, options.electionTimeoutMs);
  }

  /** Whether a forwarded write awaits its response. */
  get isWaiting(): boolean {
    return [...this.#inFlight.values()].some(({ size }) => size > 0);
  }

  /** Like `VnodeService.write`, on the given dnode. The payload is copied before this returns. */
  write(dnodeId: number, vgId: VgId, type: WriteKind, payload: Uint8Array): Promise<WriteResult> {
    let inFlight = this.#inFlight.get(dnodeId);
    if (inFlight === undefined) this.#inFlight.set(dnodeId, (inFlight = new InFlightMap()));
    const request = ++this.#lastRequest;
    const parts = [writeFrameHeader(request, vgId, type), payload];
    const isAccepted =
      inFlight.size < MAX_IN_FLIGHT && this.#options.send(dnodeId, NO_VGROUP, parts);
    if (!isAccepted) return Promise.reject(notAccepted(dnodeId));
    this.#timer ??= this.#options.clock.every(DEADLINE_CHECK_MS, () => this.#expireWrites());
    const deadline = this.#options.clock.monotonic() + this.#deadlineMs;
    const waiting = inFlight;
    return new Promise((resolve, reject) =>
      waiting.set(request, { request, resolve, reject, deadline }),
    );
  }

  /** Handles a frame from another dnode: a write for a local vnode, or a response. */
  receive(from: number, bytes: Uint8Array): void {
    const frame = readWriteFrame(bytes);
    if (frame === undefined) return; // truncated or from a newer release; its sender times out
    if (frame.kind === 'write') {
      const { request, vgId, type, payload } = frame;
      this.#execute(from, request, () => this.#options.vnodes.write(vgId, type, payload));
      return;
    }
    const inFlight = this.#inFlight.get(from);
    const write = inFlight?.take(frame.request);
    if (frame.kind === 'written') write?.resolve(frame.result);
    else write?.reject(frame.error);
  }

  /** Fails the writes in flight to a dnode whose connection broke. They may have been applied. */
  peerLost(dnodeId: number): void {
    const inFlight = this.#inFlight.get(dnodeId);
    this.#inFlight.delete(dnodeId);
    for (const { reject } of inFlight?.values() ?? []) {
      const why = `the connection to dnode ${dnodeId} broke`;
      reject(new NetworkError(ErrorCode.RPC_NETWORK_UNAVAIL, true, why));
    }
  }

  /**
   * Refuses further incoming writes, and resolves when the running ones have been answered or after
   * `CLOSE_GRACE_MS`.
   */
  async close(): Promise<void> {
    this.#isClosing = true;
    this.#timer?.cancel();
    if (this.#running === 0) return;
    await new Promise<void>((resolve) => {
      this.#onIdle = resolve;
      setTimeout(resolve, CLOSE_GRACE_MS).unref();
    });
  }

  #execute(from: number, request: number, write: () => Promise<WriteResult>): void {
    if (this.#isClosing) {
      this.#respond(from, failedFrame(request, stopping()));
      return;
    }
    this.#running++;
    const finish = (frame: Uint8Array): void => {
      this.#respond(from, frame);
      if (--this.#running === 0) this.#onIdle?.();
    };
    write().then(
      (result) => finish(writtenFrame(request, result)),
      (error: unknown) => finish(failedFrame(request, error)),
    );
  }

  /**
   * Sends a response. If the transport rejects it, the response is lost, and the requester sees a
   * broken connection or a timeout.
   */
  #respond(to: number, frame: Uint8Array): void {
    this.#options.send(to, NO_VGROUP, [frame]);
  }

  #expireWrites(): void {
    const now = this.#options.clock.monotonic();
    let hasPending = false;
    for (const [dnodeId, inFlight] of this.#inFlight) {
      for (const { request, deadline, reject } of inFlight.values()) {
        if (deadline > now) continue;
        inFlight.take(request);
        reject(tooSlow(dnodeId, this.#deadlineMs));
      }
      hasPending ||= inFlight.size > 0;
    }
    if (hasPending) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}

function notAccepted(dnodeId: number): NetworkError {
  const why = `the connection to dnode ${dnodeId} cannot accept more writes at the moment`;
  return new NetworkError(ErrorCode.RPC_NETWORK_UNAVAIL, false, why);
}

function tooSlow(dnodeId: number, deadlineMs: number): NetworkError {
  const why = `dnode ${dnodeId} did not answer a write within ${deadlineMs} ms`;
  return new NetworkError(ErrorCode.RPC_TOO_SLOW, true, why);
}

/**
 * The error for a write that arrives during shutdown. The write was not applied, so it may be
 * retried elsewhere.
 */
function stopping(): TaosError {
  return new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL, undefined, {
    detail: 'this dnode is stopping',
  });
}
