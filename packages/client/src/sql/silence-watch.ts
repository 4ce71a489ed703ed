import { ErrorCode } from '@tdnode/common';
import { NetworkError } from '@tdnode/contracts';
import type { Connections } from '@tdnode/rpc';

/** Silence is counted in timer ticks, so that a blocked event loop of this process adds only one. */
const TICKS_TO_DROP = 10;
const TICKS_TO_PROBE = 2;

/**
 * Tells a dnode that hangs from one that runs a long statement. While requests wait, it probes the
 * dnode on another socket. If nothing is answered for `timeoutMs`, those requests fail.
 */
export class SilenceWatch {
  readonly #connections: Connections;
  readonly #endPoint: string;
  readonly #timeoutMs: number;
  #openRequests = 0;
  #silentTicks = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(connections: Connections, endPoint: string, timeoutMs: number) {
    this.#connections = connections;
    this.#endPoint = endPoint;
    this.#timeoutMs = timeoutMs;
  }

  /** Called when a request is sent. */
  enter(): void {
    this.#openRequests++;
    this.#timer ??= setInterval(() => this.#tick(), this.#timeoutMs / TICKS_TO_DROP).unref();
  }

  /** Called when it has ended in any way. */
  leave(): void {
    this.#openRequests--;
  }

  /** Called when the dnode has answered anything. */
  noteAnswer(): void {
    this.#silentTicks = 0;
  }

  #tick(): void {
    if (this.#openRequests === 0) {
      this.#silentTicks = 0;
      clearInterval(this.#timer);
      this.#timer = undefined;
      return;
    }
    this.#silentTicks++;
    if (this.#silentTicks >= TICKS_TO_DROP) this.#drop();
    else if (this.#silentTicks >= TICKS_TO_PROBE) this.#probe().catch(() => undefined); // counts as silence
  }

  async #probe(): Promise<void> {
    const { body } = await this.#connections.request(this.#endPoint, 'control', {
      method: 'GET',
      path: '/-/healthy',
      headersTimeout: this.#timeoutMs,
    });
    this.noteAnswer();
    await body.dump();
  }

  #drop(): void {
    this.#silentTicks = 0;
    const detail = `${this.#endPoint} has answered nothing for ${this.#timeoutMs} ms, not even a health check`;
    this.#connections.drop(this.#endPoint, new NetworkError(ErrorCode.RPC_TOO_SLOW, true, detail));
  }
}
