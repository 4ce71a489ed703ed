import {
  CorruptionError,
  SqlType,
  TaosError,
  isSystemError,
  silentLogger,
  type FileSystem,
  type Random,
} from '@tdnode/common';
import {
  bootstrapReplica,
  type InitialState,
  type ConfigChange,
  type Replica,
  type ReplicaId,
} from '@tdnode/sync';
import { CrashError } from '@tdnode/testkit';
import {
  Vnode,
  VnodeScan,
  readConfig,
  restoreConfig,
  runWrites,
  type VnodeWrite,
} from '@tdnode/vnode';
import { RECORD_HEADER_BYTES, recordBytes } from '@tdnode/wal';
import { CheckError } from './check-error.ts';
import type { Operation } from './history.ts';
import {
  METERS,
  VALUE_COLUMN,
  createTable,
  deleteRow,
  dropTable,
  insertRow,
  metersConfig,
  uidOf,
} from './meters.ts';
import {
  FIRST_LEADER,
  SEGMENT_BYTES,
  SYNC_BEHIND_MS,
  TICK_MS,
  type Contents,
  type MachineFiles,
  type ProcessServices,
  type SimProcess,
} from './process.ts';

const FOLDER = '/vnode2';
/** The `cache` sizes: either a few rows fill the memtable, or it never fills. */
const CACHES_MIB = [0.002, 0.01, 16] as const;
/** The background steps that writes wait for when the memtable is full. */
const RELIEF_STEPS = 100;

/** Creates the folder of a new member. */
export function bootstrapVnode(fs: FileSystem, first: InitialState): void {
  for (const name of ['wal', 'meta', 'tsdb']) fs.makeFolder(`${FOLDER}/${name}`);
  bootstrapReplica(fs, FOLDER, first);
}

/**
 * A process that runs a real vnode without its engine. It calls the vnode in the engine's order,
 * but in virtual time. A read scans all tables, as a query does.
 */
export class VnodeProcess implements SimProcess {
  readonly #vnode: Vnode;
  readonly #random: Random;
  readonly #acknowledged: (operation: Operation) => void;
  /** The pending writes and their operations. */
  readonly #operations = new Map<VnodeWrite, Operation>();
  readonly #now: () => number;

  constructor(services: ProcessServices) {
    const { id, fs, clock, random, send, createCore, style, hasArbitrator } = services;
    this.#random = random;
    this.#acknowledged = services.acknowledged;
    this.#now = () => clock.monotonic();
    const { quorum, durability } = style;
    const options = {
      // The vnode derives the style's quorum from these options. Its members do not follow them.
      ...(quorum === 'majority' ? { replica: 2, quorum: 1 } : { replica: 3, quorum }),
      update: 1,
      cache: CACHES_MIB[Math.floor(random.next() * CACHES_MIB.length)]!,
      ...(durability === 'synced'
        ? { walLevel: 2, fsync: 0 }
        : { walLevel: 1, fsync: SYNC_BEHIND_MS }),
    };
    const first = { dnodeId: FIRST_LEADER, endPoint: 'h1:6030' };
    // Simulate an immediate response from the mnode, which gives a new vnode, or one with a corrupt
    // config.json, its configuration.
    const ofMnode = metersConfig(options, random.next() < 0.5 ? [first] : []);
    restoreConfig(fs, FOLDER, ofMnode);
    const config = readConfig(fs, FOLDER, ofMnode.vgId);
    if (config instanceof CorruptionError) throw new CheckError(`replica ${id}: ${config.message}`);
    const replication = {
      dnodeId: id,
      random,
      hasArbitrator,
      send: (_: number, to: ReplicaId, parts: readonly Uint8Array[]) => send(to, parts),
      createCore,
      tickMs: TICK_MS,
      onRole: () => {},
      onRebuilt: () => {},
      onSynced: () => {}, // the simulation ends an iteration after each sync
    };
    const logger = silentLogger;
    this.#vnode = Vnode.open(
      { fs, clock, logger, segmentBytes: SEGMENT_BYTES, replication },
      FOLDER,
      config,
    );
  }

  get replica(): Replica {
    return this.#vnode.replica!;
  }

  get filesVersion(): number {
    return this.#vnode.store.flushedVersion;
  }

  get isServing(): boolean {
    return this.#vnode.readiness(undefined) === 'ready';
  }

  receive(frame: Uint8Array<ArrayBuffer>): void {
    this.replica.receive(frame);
  }

  tick(): void {
    this.replica.tick();
  }

  peerLost(peer: ReplicaId): void {
    this.replica.peerLost(peer);
  }

  change(change: ConfigChange): void {
    this.replica.change(change);
  }

  transfer(to: ReplicaId): void {
    this.replica.transfer(to);
  }

  endIteration(): void {
    this.replica.persist();
    this.#work();
    this.#settle();
  }

  write(operations: readonly Operation[]): void {
    const vnode = this.#vnode;
    for (const operation of operations) operation.state = 'refused';
    if (!this.#makeRoom()) return;
    const writes = this.#writesFor(operations);
    try {
      runWrites(vnode, writes);
    } catch (error) {
      for (const write of writes) write.error ??= error;
      throw error;
    } finally {
      this.#noteWrites(writes);
    }
    this.#work();
    this.#settle();
  }

  flush(): void {
    this.#ignoringDiskErrors(() => this.#vnode.flush());
  }

  get files(): MachineFiles {
    const { healer, store, metaStore } = this.#vnode;
    return {
      isDamaged: () => healer.report() !== undefined,
      isMetadataSound: () => metaStore.verify() === undefined,
      hasDeletedHole: () =>
        store.healer.holesAt(store.flushedVersion).length > store.healer.holes.length,
      scrub: () => {
        healer.scrub.grant(Infinity);
        this.#vnode.hasWork = true;
      },
    };
  }

  contents(): Contents | undefined {
    if (this.#vnode.openError !== undefined) return undefined;
    try {
      return this.#read();
    } catch (error) {
      if (!(error instanceof CorruptionError)) throw error;
      this.#vnode.healer.noteError(error);
      return undefined;
    }
  }

  #read(): Contents {
    const scan = new VnodeScan(this.#vnode);
    const tables = [...scan.childTables(METERS)].toSorted((a, b) => a.uid - b.uid);
    const entries: (readonly [value: number, place: number])[] = [];
    const rest: string[] = [];
    for (const table of tables) {
      const range = { from: -Infinity, to: Infinity, descending: false };
      const cursor = scan.open(table, {
        colIds: [VALUE_COLUMN],
        columns: [{ type: SqlType.DOUBLE }],
        ...range,
      });
      try {
        for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
          const column = block.column(0);
          if (column.kind !== 'f64') throw new Error('a column of doubles');
          for (let i = 0; i < block.rows; i++) entries.push([column.data[i]!, table.uid]);
        }
      } finally {
        cursor.close();
      }
      rest.push(`${table.uid} ${table.name} ${String(table.tag(1))}`);
    }
    return { entries, rest: rest.join() };
  }

  get unanswered(): number {
    return this.#operations.size;
  }

  isReadable(atLeast: number): boolean {
    return this.#vnode.readiness(atLeast) === 'ready';
  }

  close(): void {
    this.#vnode.close();
  }

  #noteWrites(writes: readonly VnodeWrite[]): void {
    for (const write of writes) {
      write.isPosted = true;
      const operation = this.#operations.get(write);
      if (operation === undefined) continue;
      operation.version = write.version;
      operation.place = uidOf(operation.value);
      if (write.version > 0) operation.state = 'unknown';
      if (!write.isWaiting) this.#answer(write);
    }
  }

  /** Builds the writes for the operations, creating missing tables first. */
  #writesFor(operations: readonly Operation[]): VnodeWrite[] {
    const writes: VnodeWrite[] = [];
    const made = new Set<number>();
    for (const operation of operations) {
      const { value, removes, clearsPlace } = operation;
      const uid = uidOf(value);
      if (removes === 0 && !made.has(uid) && this.#vnode.meta.tables.find(uid) === 0) {
        made.add(uid);
        writes.push(asWrite('change', createTable(uid)));
      }
      const removal = clearsPlace ? dropTable : deleteRow;
      const write =
        removes === 0 ? asWrite('submit', insertRow(value)) : asWrite('change', removal(removes));
      this.#operations.set(write, operation);
      writes.push(write);
    }
    return writes;
  }

  /**
   * Like the engine, makes writes wait for a flush when the memtable is full, and refuses them if
   * that does not help.
   */
  #makeRoom(): boolean {
    const vnode = this.#vnode;
    if (vnode.isFull) this.#ignoringDiskErrors(() => vnode.tick());
    for (let i = 0; i < RELIEF_STEPS && vnode.isFull; i++)
      if (vnode.runSlice(this.#now()) === 'idle') break;
    return !vnode.isOverfull;
  }

  /** Runs the vnode's timers and a few steps of background work. */
  #work(): void {
    const vnode = this.#vnode;
    this.#ignoringDiskErrors(() => vnode.tick());
    for (let steps = Math.floor(this.#random.next() * 4); steps > 0 && vnode.hasWork; steps--)
      vnode.runSlice(this.#now());
  }

  /** Ignores disk errors, which only delay a flush. The engine would log them. */
  #ignoringDiskErrors(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (error instanceof CrashError) throw error;
      if (!isSystemError(error) && !(error instanceof TaosError)) throw error;
    }
  }

  #settle(): void {
    for (const write of this.#vnode.waiting.takeSettled()) this.#answer(write);
  }

  #answer(write: VnodeWrite): void {
    const operation = this.#operations.get(write);
    this.#operations.delete(write);
    if (operation !== undefined && write.error === undefined) this.#acknowledged(operation);
  }
}

/** Wraps a payload as a write in a vnode's mailbox. */
function asWrite(kind: VnodeWrite['kind'], payload: Uint8Array): VnodeWrite {
  const bytes = new Uint8Array(recordBytes(payload.length));
  bytes.set(payload, RECORD_HEADER_BYTES);
  const state = { version: 0, error: undefined, isWaiting: false, isPosted: false };
  return { kind, bytes, at: 0, length: payload.length, ...state, batchId: 0, index: 0 };
}
