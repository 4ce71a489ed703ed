/**
 * A consumer that survives faults: it reconnects to any dnode, and commits the rows that it has
 * delivered.
 */
import { ErrorCode } from '@tdnode/common';
import { pause, type ServerClient } from '@tdnode/testkit';
import { TmqClient, TmqError, type TmqRow } from './tmq-client.ts';

/** It runs from its construction until `stop`. */
export class SteadyConsumer {
  /** Errors that reported missed rows. */
  readonly gaps: string[] = [];
  /** The last error of any other kind. */
  lastError = '';
  readonly #running: Promise<void>;
  #client: TmqClient | undefined;
  #isStopping = false;

  constructor(
    dnodes: readonly ServerClient[],
    topic: string,
    onRows: (rows: readonly TmqRow[]) => void,
  ) {
    this.#running = this.#run(dnodes, topic, onRows);
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#client?.close();
    await this.#running;
  }

  async #run(
    dnodes: readonly ServerClient[],
    topic: string,
    onRows: (rows: readonly TmqRow[]) => void,
  ): Promise<void> {
    for (let next = Math.floor(Math.random() * dnodes.length); !this.#isStopping; next++) {
      try {
        const client = (this.#client = await TmqClient.open(dnodes[next % dnodes.length]!));
        await client.subscribe({
          group: 'steady',
          topics: [topic],
          config: { 'session.timeout.ms': '6000' },
        });
        for (let polls = 1; !this.#isStopping; polls++) {
          onRows(await client.poll(200));
          if (polls % 5 === 0) await client.commit();
        }
      } catch (error) {
        if (error instanceof TmqError && error.code === ErrorCode.WAL_SIZE_LIMIT)
          this.gaps.push(error.message);
        else this.lastError = String(error);
        await pause(200);
      } finally {
        this.#client?.close();
      }
    }
  }
}
