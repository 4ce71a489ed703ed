import { ByteWriter, TaosError, silentLogger, type FileSystem } from '@tdnode/common';
import {
  Replica,
  bootstrapReplica,
  type InitialState,
  type ConfigChange,
  type ReplicaId,
} from '@tdnode/sync';
import { RECORD_HEADER_BYTES, recordBytes } from '@tdnode/wal';
import type { Operation } from './history.ts';
import { LIST_RECORD, ListMachine } from './list-machine.ts';
import {
  FIRST_LEADER,
  SEGMENT_BYTES,
  SYNC_BEHIND_MS,
  TICK_MS,
  type Contents,
  type ProcessServices,
  type SimProcess,
} from './process.ts';

const FOLDER = '/list';
const VG_ID = 2;

/** Creates the folder of a new member. */
export function bootstrapList(fs: FileSystem, first: InitialState): void {
  fs.makeFolder(`${FOLDER}/wal`);
  bootstrapReplica(fs, FOLDER, first);
}

/** The smallest process: a replica that drives a `ListMachine`. */
export class ListProcess implements SimProcess {
  readonly replica: Replica;
  readonly #machine: ListMachine;
  readonly #services: ProcessServices;
  #waiting: Operation[] = [];
  #syncedAt = 0;

  constructor(services: ProcessServices) {
    const { fs, clock, random, send, createCore, style, id, hasArbitrator } = services;
    this.#services = services;
    this.#machine = new ListMachine(fs, FOLDER, {
      acknowledge: (upTo) => this.#acknowledge(upTo),
      reject: () => (this.#waiting = []),
    });
    this.replica = Replica.open(
      {
        fs,
        clock,
        random,
        logger: silentLogger,
        machine: this.#machine,
        send,
        createCore,
        onSynced: () => {}, // the simulation ends an iteration after each sync
      },
      {
        ...style,
        id,
        hasArbitrator,
        leadsFirst: id === FIRST_LEADER && random.next() < 0.5,
        vgId: VG_ID,
        tickMs: TICK_MS,
        folder: FOLDER,
        config: { voters: [id], learners: [], arbitrator: false },
        segmentBytes: SEGMENT_BYTES,
        inFlightBytesMax: 4096,
        requestsNotices: true,
      },
    );
    try {
      this.replica.start();
    } catch (error) {
      this.replica.close();
      throw error;
    }
  }

  get filesVersion(): number {
    return this.#machine.filesVersion;
  }

  get isServing(): boolean {
    return this.replica.role === 'master' && this.#services.style.applyOn === 'persisted';
  }

  receive(frame: Uint8Array<ArrayBuffer>): void {
    this.replica.receive(frame);
  }

  tick(): void {
    const { replica } = this;
    replica.tick();
    if (replica.needsFlushForDamage) this.flush();
    const now = this.#services.clock.monotonic();
    if (now - this.#syncedAt < SYNC_BEHIND_MS - TICK_MS) return;
    this.#syncedAt = now;
    if (this.#services.style.durability === 'written') replica.syncLater();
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
  }

  write(operations: readonly Operation[]): void {
    const { replica } = this;
    for (const operation of operations) operation.state = 'refused';
    replica.beginBatch();
    for (const operation of operations) {
      const { bytes, length } = encodeValue(operation.value, operation.size);
      operation.version = replica.add(bytes, 0, length, LIST_RECORD);
      operation.place = operation.version;
      operation.state = 'unknown';
    }
    try {
      replica.writeBatch();
    } catch (error) {
      if (error instanceof TaosError) for (const one of operations) one.state = 'refused';
      throw error;
    }
    for (const operation of operations) {
      this.#waiting.push(operation);
      if (this.#services.style.applyOn === 'persisted')
        this.#machine.values.set(operation.version, operation.value);
    }
  }

  flush(): void {
    const { replica } = this;
    replica.requestFinal(replica.applied);
    const version = Math.min(replica.commit, replica.flushableVersion, replica.applied);
    if (version <= this.#machine.filesVersion) return;
    replica.prepareFlush(version);
    this.#machine.flush(version);
    replica.trimLog();
  }

  contents(): Contents {
    const entries = Array.from(
      this.#machine.values,
      ([version, value]) => [value, version] as const,
    );
    return { entries: entries.toSorted((a, b) => a[1] - b[1]), rest: '' };
  }

  get unanswered(): number {
    return this.#waiting.length;
  }

  isReadable(atLeast: number): boolean {
    return this.replica.isReadable && this.replica.applied >= atLeast;
  }

  close(): void {
    this.replica.close();
  }

  #acknowledge(upTo: number): void {
    const done = this.#waiting.filter(({ version }) => version <= upTo);
    this.#waiting = this.#waiting.filter(({ version }) => version > upTo);
    for (const operation of done) this.#services.acknowledged(operation);
  }
}

function encodeValue(value: number, size: number): { bytes: Uint8Array; length: number } {
  const writer = new ByteWriter(64);
  writer.f64(value);
  const length = Math.max(8, size);
  const bytes = new Uint8Array(recordBytes(length));
  bytes.set(writer.view(), RECORD_HEADER_BYTES);
  return { bytes, length };
}
