import { crc32 } from 'node:zlib';
import { silentLogger, type FileSystem } from '@tdnode/common';
import { OLDEST_LEVEL, type MemberChange, type SdbRecord } from '@tdnode/contracts';
import { Sdb } from '@tdnode/mnode';
import { encodeCheckpoint } from '@tdnode/mnode/encode-checkpoint';
import {
  bootstrapReplica,
  type ConfigChange,
  type InitialState,
  type Replica,
  type ReplicaId,
} from '@tdnode/sync';
import type { Operation } from './history.ts';
import { tableRecordsFor } from './mnode-tables.ts';
import {
  SEGMENT_BYTES,
  TICK_MS,
  type Contents,
  type MachineFiles,
  type ProcessServices,
  type SimProcess,
} from './process.ts';

const FOLDER = '/mnode';
/** So small that most checkpoints write a file of pages. */
const INLINE_PAGE_BYTES = 100;

/** Creates the folder of a new member. */
export function bootstrapMnode(fs: FileSystem, first: InitialState): void {
  fs.makeFolder(`${FOLDER}/wal`);
  bootstrapReplica(fs, FOLDER, first);
}

/**
 * A process that runs the mnode's real metadata store, with its log and checkpoints. Clients create
 * and drop users, one change each, and with each user a table. Checkpoints are taken as on a real mnode.
 */
export class MnodeProcess implements SimProcess {
  readonly #sdb: Sdb;
  readonly #acknowledged: (operation: Operation) => void;
  unanswered = 0;
  #isCheckpointing = false;
  /** Work that is scheduled for the end of the iteration. */
  #due: (() => void)[] = [];

  constructor(services: ProcessServices) {
    const { id, fs, clock, random, send, createCore, hasArbitrator } = services;
    this.#acknowledged = services.acknowledged;
    this.#sdb = new Sdb({
      fs,
      dir: FOLDER,
      clock,
      logger: silentLogger,
      dnodeId: id,
      replication: {
        random,
        send,
        createCore,
        tickMs: TICK_MS,
        hasArbitrator,
        soon: (work) => void this.#due.push(work),
        segmentBytes: SEGMENT_BYTES,
        inlinePageBytes: INLINE_PAGE_BYTES,
      },
    });
  }

  get replica(): Replica {
    return this.#sdb.replica;
  }

  get filesVersion(): number {
    return this.#sdb.checkpointVersion;
  }

  get isServing(): boolean {
    return this.#sdb.isLeader;
  }

  receive(frame: Uint8Array<ArrayBuffer>): void {
    this.#sdb.receive(frame);
  }

  tick(): void {
    this.#sdb.tick();
    if (this.#sdb.isLeader && this.#sdb.checkpointDue && !this.#isCheckpointing) this.flush();
  }

  peerLost(peer: ReplicaId): void {
    this.#sdb.peerLost(peer);
  }

  change({ kind, ...change }: ConfigChange): void {
    if ('id' in change) this.#request({ kind, replicaId: change.id } as MemberChange);
  }

  transfer(to: ReplicaId): void {
    this.#request({ kind: 'transfer', replicaId: to });
  }

  endIteration(): void {
    for (const work of this.#due.splice(0)) work();
  }

  write(operations: readonly Operation[]): void {
    for (const operation of operations) {
      const { replica } = this;
      const before = replica.lastVersion;
      operation.state = 'refused';
      const proposed = this.#sdb.propose([
        // Without a level, the store writes no checkpoints.
        { kind: 'setFeatureLevel', level: OLDEST_LEVEL },
        ...recordsFor(operation),
        ...tableRecordsFor(this.#sdb.state, operation),
      ]);
      if (replica.lastVersion > before) operation.state = 'unknown';
      operation.version = replica.lastVersion;
      operation.place = operation.size;
      this.unanswered++;
      proposed
        .then(
          () => this.#acknowledged(operation),
          () => undefined,
        )
        .finally(() => this.unanswered--);
    }
  }

  flush(): void {
    this.#isCheckpointing = true;
    this.#sdb
      .checkpoint()
      .catch(() => undefined)
      .finally(() => (this.#isCheckpointing = false));
  }

  get files(): MachineFiles {
    return {
      isDamaged: () => this.#sdb.report().damaged !== undefined,
      scrub: () => {
        this.#sdb.verifyCheckpoint();
        this.replica.repairStateFile();
      },
      helpOthers: () => this.#sdb.requestCheckpoint(),
    };
  }

  contents(): Contents | undefined {
    if (this.#sdb.isPlaceholder) return undefined;
    const { state } = this.#sdb;
    const entries = Array.from(
      state.users.values(),
      ({ name, created }) => [Number(name), created] as const,
    );
    const rest = crc32(encodeCheckpoint(state, 0)).toString(16);
    return { entries: entries.toSorted((a, b) => a[0] - b[0]), rest };
  }

  /** Metadata is read only on the leader. */
  isReadable(): boolean {
    return false;
  }

  close(): void {
    this.#sdb.close();
  }

  #request(change: MemberChange): void {
    this.#sdb.changeMembers(change).catch(() => undefined);
  }
}

function recordsFor({ value, size, removes }: Operation): SdbRecord[] {
  if (removes > 0) return [{ kind: 'dropUser', name: String(removes) }];
  const user = {
    name: String(value),
    privilege: 'writable' as const,
    salt: new Uint8Array(8).fill(value),
    hash: new Uint8Array(size).fill(value >> 8),
    created: size,
  };
  return [{ kind: 'putUser', user }];
}
