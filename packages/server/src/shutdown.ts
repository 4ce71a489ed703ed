/**
 * The stages of a shutdown, in order:
 * - `watchers` have streams or timers that never end by themselves.
 * - `clients` finish their running requests, which need all later stages.
 * - `background` work writes through the coordinator.
 * - `storage` hands over its leaderships and flushes.
 */
const STAGES = ['watchers', 'clients', 'background', 'storage'] as const;

type Stage = (typeof STAGES)[number];

interface Closable {
  close(): unknown;
}

/** The parts that a server has started so far. Within a stage, they close in reverse order. */
export class Shutdown {
  readonly #parts: { readonly stage: Stage; readonly part: Closable | undefined }[] = [];

  /** Returns `part`, which is undefined for a service that is turned off. */
  add<T extends Closable | undefined>(stage: Stage, part: T): T {
    this.#parts.unshift({ stage, part });
    return part;
  }

  /** Closes each part once. Stops at the first failure, since later stages would lose running work. */
  async run(): Promise<void> {
    const parts = this.#parts.splice(0);
    for (const stage of STAGES)
      for (const { part } of parts.filter((one) => one.stage === stage)) await part?.close();
  }
}
