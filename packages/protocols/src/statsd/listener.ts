/**
 * StatsD over UDP: values are aggregated and written every few seconds. The protocol has no
 * replies, so refusals are logged.
 */
import { createSocket, type Socket } from 'node:dgram';
import { errorMessageOf, type Account, type Timer } from '@tdnode/common';
import { readPoints } from '../add-point.ts';
import type { ListenerOptions } from '../services.ts';
import { StatsdCollector } from './collector.ts';
import { readPacket } from './packet.ts';

/** How long values are aggregated. */
const FLUSH_MS = 5000;

/** An open port for StatsD's packets. */
export class StatsdListener {
  readonly #options: ListenerOptions;
  readonly #socket: Socket;
  readonly #account: Account;
  readonly #collector: StatsdCollector;
  #timer: Timer | undefined;
  /** Since the last flush. */
  #refused = 0;
  #firstReason = '';

  constructor(options: ListenerOptions) {
    this.#options = options;
    this.#account = options.data.openAccount(options.user);
    this.#collector = new StatsdCollector(this.#account);
    const type = options.host.includes(':') ? 'udp6' : 'udp4';
    // The system's default buffer drops datagrams in a burst. Linux grants at most net.core.rmem_max.
    this.#socket = createSocket({ type, recvBufferSize: 4 * 1024 * 1024 });
    this.#socket.on('message', (packet) => {
      const { values, refusals, events } = readPacket(packet);
      options.noteUnstored('StatsD events and service checks', events);
      for (const reason of refusals) this.#refuse(reason);
      for (const value of values)
        if (!this.#collector.add(value))
          this.#refuse(`${value.name}: too many metrics and set members for one flush`);
    });
  }

  /** Opens the port and resolves with its number. Rejects if it is in use. */
  async listen(): Promise<number> {
    const { port, host } = this.#options;
    await new Promise<void>((resolve, reject) => {
      this.#socket.once('error', reject);
      this.#socket.bind(port, host, resolve);
    });
    this.#timer = this.#options.clock.every(FLUSH_MS, () => void this.flush());
    return this.#socket.address().port;
  }

  /** Writes what was collected; never rejects. */
  async flush(): Promise<void> {
    const { data, db, user, logger, clock } = this.#options;
    const points = this.#collector.flush(clock.now());
    try {
      const refusals =
        points.length === 0
          ? []
          : (await data.writePoints(db, readPoints(points), { user })).refusals;
      for (const { line, reason } of refusals)
        this.#refuse(`${points[line - 1]!.measurement}: ${reason}`);
    } catch (error) {
      logger.error('HTP', `StatsD: ${points.length} points are lost: ${errorMessageOf(error)}`);
    }
    if (this.#refused > 0)
      logger.warn(
        'HTP',
        `StatsD: ${this.#refused} values were refused, first: ${this.#firstReason}`,
      );
    this.#refused = 0;
  }

  #refuse(reason: string): void {
    if (this.#refused++ === 0) this.#firstReason = reason;
  }

  async close(): Promise<void> {
    this.#timer?.cancel();
    await this.flush();
    await new Promise<void>((resolve) => this.#socket.close(() => resolve()));
    this.#account.close();
  }
}
