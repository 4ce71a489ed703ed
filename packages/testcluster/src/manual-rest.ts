import type { Settings } from '@tdnode/launch';
import { ManualClock, MemoryFileSystem, type SqlResponse } from '@tdnode/testkit';
import { DirectServer } from './direct-server.ts';

/** A single dnode that is reached over REST, under a manual clock that starts at the real time. */
export class ManualRest {
  readonly #server: DirectServer;
  readonly #clock: ManualClock;

  /** `settings` are lines of taos.cfg. */
  static async open(settings: Settings = {}): Promise<ManualRest> {
    const clock = new ManualClock(Date.now());
    return new ManualRest(await DirectServer.open(new MemoryFileSystem(), clock, settings), clock);
  }

  private constructor(server: DirectServer, clock: ManualClock) {
    this.#server = server;
    this.#clock = clock;
  }

  /** Sends one statement, with a later `now` than the one before. */
  sql(text: string, url?: string): Promise<SqlResponse> {
    this.#clock.advance(1);
    return this.#server.dnode.sql(text, url);
  }

  /** The base URL of its REST port. */
  get url(): string {
    return this.#server.dnode.rest;
  }

  /** Advances the clock and runs everything that is due. */
  advance(ms: number): Promise<void> {
    return this.#server.advance(ms);
  }

  close(): Promise<void> {
    return this.#server.close();
  }
}
