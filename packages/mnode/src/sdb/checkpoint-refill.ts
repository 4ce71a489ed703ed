/**
 * An mnode that starts with a corrupt checkpoint still has its term, vote and log. It votes and
 * replicates with an empty state, serves nothing, and fetches a checkpoint from another mnode. That
 * is a refill (docs/internals/protocols/sync.md, "Refills"). A refill request is one `f64`: the
 * minimum version of the checkpoint.
 */
import {
  ByteReader,
  ByteWriter,
  CorruptionError,
  type FileSystem,
  type Logger,
} from '@tdnode/common';
import {
  votersAndStandby,
  inspectReplica,
  type RefillMachine,
  type Replica,
  type ReplicaId,
  type StagedFile,
  type StateMachine,
  type Supply,
} from '@tdnode/sync';
import { firstLogVersion } from '@tdnode/wal';
import { CHECKPOINT_FILE } from './checkpoint-format.ts';
import { emptyCheckpoint, type Checkpoint } from './checkpoint.ts';

/**
 * A checkpoint or, in place of a corrupt one, a placeholder: an empty state at the version where
 * the log starts.
 */
export interface OpenedCheckpoint extends Checkpoint {
  /** Why the state is a placeholder. */
  readonly openError?: CorruptionError;
}

/**
 * Returns the result of `read`, or a placeholder if the checkpoint is corrupt. Throws
 * CorruptionError if there is no other mnode to refill from.
 */
export function openCheckpoint(
  fs: FileSystem,
  dir: string,
  read: () => Checkpoint,
): OpenedCheckpoint {
  try {
    const checkpoint = read();
    const wal = `${dir}/wal`;
    if (checkpoint.version === 0 && fs.exists(wal) && (firstLogVersion(fs, wal) ?? 1) > 1)
      throw new CorruptionError(`${dir}/${CHECKPOINT_FILE}`, 0, 'the checkpoint is missing');
    return checkpoint;
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    const replica = inspectReplica(fs, dir);
    if (replica === undefined || votersAndStandby(replica.config).length < 2) throw error;
    return { ...emptyCheckpoint(), version: replica.logStart, openError: error };
  }
}

/** The mnode's state machine, as a refill needs it. */
export interface RefilledMachine extends Pick<
  StateMachine,
  'filesVersion' | 'openSnapshot' | 'install'
> {
  readonly openError: CorruptionError | undefined;
}

/** The dependencies of a `CheckpointRefill`. */
export interface CheckpointRefillServices {
  readonly dir: string;
  readonly logger: Logger;
  readonly replica: () => Replica;
}

/** The requesting and the supplying side of a checkpoint refill. */
export class CheckpointRefill implements RefillMachine {
  readonly #services: CheckpointRefillServices;
  readonly #machine: RefilledMachine;
  #request: Uint8Array | undefined;
  /**
   * Whether no other mnode has a checkpoint that is recent enough for this mnode's log to continue
   * from it.
   */
  isExhausted = false;

  constructor(services: CheckpointRefillServices, machine: RefilledMachine) {
    this.#services = services;
    this.#machine = machine;
  }

  get stagingFolder(): string {
    return `${this.#services.dir}/refill`;
  }

  request(): Uint8Array | undefined {
    if (this.#machine.openError === undefined) return undefined;
    if (this.#request !== undefined) return this.#request;
    const writer = new ByteWriter(8);
    writer.f64(Math.max(1, this.#machine.filesVersion));
    return (this.#request = writer.copy());
  }

  offered(from: ReplicaId): void {
    const replica = this.#services.replica();
    if (replica.role === 'master') replica.transfer(from);
  }

  install(files: readonly StagedFile[], version: number, from: ReplicaId): 'later' | 'replaced' {
    const replica = this.#services.replica();
    if (version > Math.min(replica.applied, replica.flushableVersion)) return 'later';
    replica.reloadMachine(version, () => this.#machine.install(files, version));
    this.#services.logger.info('SDB', `the checkpoint was restored from replica ${from}`);
    return 'replaced';
  }

  exhausted(): void {
    if (!this.isExhausted)
      this.#services.logger.error(
        'SDB',
        'no other mnode has a usable checkpoint; run taosd --repair',
      );
    this.isExhausted = true;
  }

  /**
   * Offers this mnode's checkpoint to another mnode. If it is too old or corrupt, the offer waits
   * until the leader has all mnodes write a new one.
   */
  supply(request: Uint8Array): Supply {
    const machine = this.#machine;
    const minVersion = new ByteReader(request).f64();
    const poll = (): ReturnType<Supply['poll']> => {
      if (machine.openError !== undefined) return 'declined';
      return machine.filesVersion < minVersion ? 'behind' : (machine.openSnapshot() ?? 'waiting');
    };
    return { poll, cancel: () => {} };
  }
}
