import { seededRandom, type Random } from '@tdnode/common';
import { ReplicaCore } from '../src/core/core.ts';
import type { Input, Output } from '../src/core/step-types.ts';
import {
  NO_REPLICA,
  type Config,
  type ConfigAt,
  type CoreOptions,
  type HardState,
  type LogView,
  type ReplicaId,
} from '../src/core/types.ts';
import type { Message } from '../src/messages/message.ts';

/** An entry of the model's log. */
export interface Entry {
  readonly term: number;
  readonly data: string;
  readonly config?: Config;
}

/** A packet in the model's network: a message with its entries, or a snapshot. */
export type Packet =
  | { readonly kind: 'message'; readonly message: Message; readonly entries: readonly Entry[] }
  | {
      readonly kind: 'files';
      readonly from: ReplicaId;
      readonly to: ReplicaId;
      readonly version: number;
      readonly term: number;
      readonly config: ConfigAt;
    };

/** The log as the core sees it: `entries[i]` is version `base + 1 + i`; every entry is one byte long. */
class ModelLog implements LogView {
  base = 0;
  baseTerm = 0;
  entries: Entry[] = [];

  get firstVersion(): number {
    return this.base + 1;
  }

  get lastVersion(): number {
    return this.base + this.entries.length;
  }

  at(version: number): Entry | undefined {
    return this.entries[version - this.base - 1];
  }

  termOf(version: number): number {
    if (version === this.base) return this.baseTerm;
    const entry = this.at(version);
    if (entry === undefined) throw new Error(`no version ${version} in the log`);
    return entry.term;
  }

  take(from: number, maxBytes: number): { readonly to: number; readonly bytes: number } {
    const to = Math.min(this.lastVersion, from + Math.max(1, maxBytes) - 1);
    return { to, bytes: to - from + 1 };
  }
}

/** The replica's callbacks into the model. */
export interface ModelHooks {
  send(packet: Packet): void;
  /** Called after an output has been executed, except for its `write`. */
  stepped(replica: ModelReplica, output: Output): void;
}

/**
 * One replica of the model: a core, an in-memory log whose tail a crash may lose, and flushed files
 * represented by a version. It executes each `Output` in the order that the contract specifies.
 */
export class ModelReplica {
  readonly id: ReplicaId;
  readonly log = new ModelLog();
  readonly #options: CoreOptions;
  readonly #hooks: ModelHooks;
  readonly #initial: Config;
  hardState: HardState = { term: 0, votedFor: NO_REPLICA };
  baseConfig: ConfigAt;
  /** Versions up to this one survive a crash. */
  durable = 0;
  /** The flushed version. */
  files = 0;
  /** Versions up to this one survive a power failure. */
  synced = 0;
  /** Whether `persist` leaves entries unsynced, as at `walLevel` 1. */
  syncsLater = false;
  /** See `CoreStart.hasCutTail`. */
  hasCutTail = false;
  core!: ReplicaCore;
  isUp = false;
  /** See `Output.superseded`. */
  superseded: string | undefined;
  last: Output | undefined;

  #isFull = false;
  /** The internal entries that are waiting for disk space. */
  #waiting: Entry[] = [];

  constructor(options: CoreOptions, initial: Config, hooks: ModelHooks) {
    this.id = options.id;
    this.#options = options;
    this.#initial = initial;
    this.#hooks = hooks;
    this.baseConfig = { version: 0, config: initial };
    this.boot();
  }

  /** Starts the core from the stored state. `takesOver` orders a forced takeover. */
  boot(takesOver = false): void {
    this.isUp = true;
    this.#waiting = [];
    this.durable = this.log.lastVersion;
    this.synced = this.log.lastVersion;
    const configs = [this.baseConfig];
    this.log.entries.forEach(({ config }, i) => {
      if (config !== undefined) configs.push({ version: this.log.base + 1 + i, config });
    });
    this.core = new ReplicaCore(
      {
        log: this.log,
        hardState: this.hardState,
        configs,
        commit: this.files,
        takesOver,
        hasCutTail: this.hasCutTail,
      },
      this.#options,
    );
    this.#execute(this.core.start(), []);
  }

  /** Crashes, losing a random part of the entries that were not durable. */
  crash(random: Random = seededRandom(1)): void {
    this.isUp = false;
    const unsure = this.log.lastVersion - this.durable;
    const lost = Math.floor(random.next() * (unsure + 1));
    this.log.entries.length -= lost;
    this.last = undefined;
  }

  /** Loses power at `walLevel` 1, and with it a random part of the unsynced entries. */
  cutPower(random: Random): void {
    this.isUp = false;
    const unsure = this.log.lastVersion - Math.max(this.synced, this.log.base);
    this.log.entries.length -= Math.floor(random.next() * (unsure + 1));
    this.last = undefined;
  }

  /** Cuts a damaged tail off the log of a replica that is down, and with it `count` synced entries. */
  cutTail(count: number): void {
    this.log.entries.length -= count;
    this.hasCutTail = true;
  }

  /** Replaces the replica with an empty learner, as after the loss of its disk. */
  wipe(): void {
    this.log.base = 0;
    this.log.baseTerm = 0;
    this.log.entries = [];
    this.hardState = { term: 0, votedFor: NO_REPLICA };
    this.baseConfig = { version: 0, config: { ...this.#initial, voters: [], learners: [] } };
    this.durable = 0;
    this.files = 0;
    this.synced = 0;
    this.superseded = undefined;
  }

  /**
   * While the disk is full, internal entries wait. They are written afterwards if the replica still
   * leads in their term.
   */
  get isFull(): boolean {
    return this.#isFull;
  }

  set isFull(isFull: boolean) {
    this.#isFull = isFull;
    if (isFull || !this.isUp) return;
    for (const entry of this.#waiting.splice(0))
      if (this.core.role === 'master' && this.core.term === entry.term) this.#write(entry);
  }

  step(input: Input, entries: readonly Entry[] = []): Output {
    const output = this.core.step(input);
    const message = input.kind === 'message' ? input.message : undefined;
    const first = message?.kind === 'append' ? message.prevVersion + 1 : 0;
    this.#execute(output, entries, first);
    return output;
  }

  /** Proposes a client's write. Returns its version, or undefined if it is refused. */
  propose(data: string): number | undefined {
    if (this.core.refusal() !== undefined) return undefined;
    this.#write({ term: this.core.term, data });
    return this.log.lastVersion;
  }

  /** Makes the whole log durable. */
  persist(): void {
    const version = this.log.lastVersion;
    const needed = Math.min(version, Math.max(this.core.config.version, this.core.wanted));
    const isSyncDue = !this.syncsLater || needed > this.synced;
    if (version <= (isSyncDue ? this.synced : this.durable)) return;
    this.durable = version;
    if (isSyncDue) this.synced = version;
    this.step({ kind: 'persisted', version, term: this.log.termOf(version), synced: this.synced });
  }

  /** Flushes all final entries, and drops all but the last `keep` of them from the log. */
  compact(keep: number): void {
    if (this.syncsLater) this.step({ kind: 'wantFinal', version: this.core.commit });
    this.files = Math.max(this.files, this.core.final);
    const base = Math.min(this.files - keep, this.durable);
    if (base <= this.log.base) return;
    this.baseConfig = this.core.configAt(base);
    this.log.baseTerm = this.log.termOf(base);
    this.log.entries.splice(0, base - this.log.base);
    this.log.base = base;
  }

  /** Installs a snapshot if the core needs it. */
  install(packet: Packet & { readonly kind: 'files' }): void {
    const { version, term, config } = packet;
    if (!this.core.needsSnapshot(version, term)) return;
    this.log.entries = [];
    this.log.base = version;
    this.log.baseTerm = term;
    this.baseConfig = config;
    this.files = version;
    this.durable = version;
    this.synced = version;
    this.step({ kind: 'filesInstalled', version, term, config });
  }

  #write(entry: Entry): void {
    this.log.entries.push(entry);
    const { lastVersion } = this.log;
    const configs =
      entry.config === undefined ? [] : [{ version: lastVersion, config: entry.config }];
    this.step({ kind: 'appended', lastVersion, bytes: 1, configs });
  }

  /** Executes an output in the order that the contract specifies. */
  #execute(output: Output, entries: readonly Entry[], first = 0): void {
    const { log } = this;
    if (output.superseded !== undefined) {
      this.isUp = false;
      this.superseded = output.superseded;
      return;
    }
    if (output.hardState !== undefined) this.hardState = output.hardState;
    if (output.endsCutTail === true) this.hasCutTail = false;
    if (output.truncateAfter !== undefined) {
      log.entries.length = output.truncateAfter - log.base;
      this.durable = Math.min(this.durable, output.truncateAfter);
      this.synced = Math.min(this.synced, output.truncateAfter);
    }
    if (output.append !== undefined) {
      const { from, to } = output.append;
      if (from !== log.lastVersion + 1) throw new Error(`a gap before ${from}`);
      log.entries.push(...entries.slice(from - first, to - first + 1));
      if (log.lastVersion !== to) throw new Error(`entries up to ${to} are missing`);
    }
    for (const message of output.messages) this.#send(message);
    for (const to of output.files ?? []) {
      const version = Math.max(this.core.final, log.base);
      const config = this.core.configAt(version);
      const term = log.termOf(version);
      this.#hooks.send({ kind: 'files', from: this.id, to, version, term, config });
    }
    this.last = output;
    this.#hooks.stepped(this, output);
    if (output.write !== undefined) this.#waiting = [];
    for (const own of output.write ?? []) {
      const { term } = output;
      const entry =
        own.kind === 'noop' ? { term, data: '-' } : { term, data: 'config', config: own.config };
      if (this.#isFull) this.#waiting.push(entry);
      else this.#write(entry);
    }
  }

  #send(message: Message): void {
    const { base } = this.log;
    const entries =
      message.kind === 'append'
        ? this.log.entries.slice(message.prevVersion - base, message.lastVersion - base)
        : [];
    this.#hooks.send({ kind: 'message', message, entries });
  }
}
