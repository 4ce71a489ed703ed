import { CorruptionError, dnodeOf, type Clock, type FileSystem, type Logger } from '@tdnode/common';
import { Log, repairLogWithoutLoss } from '@tdnode/wal';
import { replicas } from '../core/config.ts';
import { NO_REPLICA, type Config, type ReplicaId } from '../core/types.ts';
import { ReplicaLog } from './replica-log.ts';
import type { StateMachine } from './state-machine.ts';
import {
  STATE_FILE,
  recoverState,
  saveCutTail,
  saveState,
  type SnapshotMeta,
  type ReplicaState,
} from './replica-state.ts';

/** The arguments of `openLog`. */
export interface OpenLogOptions {
  readonly fs: FileSystem;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The replica's folder; its log is in `wal/`. */
  readonly folder: string;
  readonly segmentBytes?: number;
  /** The replica's id, used if the state file does not name one yet. */
  readonly id: ReplicaId;
  /** The initial membership, used only if there is no state file. */
  readonly config: Config;
  readonly machine: Pick<StateMachine, 'filesVersion'>;
  /**
   * The first version that readers outside the group still need. See `ReplicaServices.heldFrom`.
   */
  readonly heldFrom?: (logBytes: number) => number;
}

/** The recovered state and log. */
export interface OpenedLog {
  readonly state: ReplicaState;
  readonly log: ReplicaLog;
}

/**
 * Opens a replica's log and reconciles it with the state file and the state machine's flushed
 * files. Throws CorruptionError.
 *
 * A crash can occur between any two of: saving snapshot metadata, switching files, and truncating
 * or resetting the log. Therefore:
 * - If the files are ahead of the log or conflict with it at their last version, the log is reset
 *   to follow them. The metadata saved before the switch has the term at that version.
 * - Metadata above the flushed version describes files that were never installed. It is dropped
 *   before anything is written, because a power failure may have removed its version from the log,
 *   and another term may reuse that version.
 * - A single-replica group saves metadata only when the term or config changes (see `StateFile`),
 *   so the last saved term and config also apply at its flushed version.
 *
 * Raft's log starts after the oldest metadata from which the WAL continues. The WAL may begin
 * earlier, at a version whose preceding term is unknown. Those records are flushed, so Raft can do
 * without them, but they stay readable for the change feed and the archive.
 */
export function openLog(options: OpenLogOptions): OpenedLog {
  const { fs, folder, machine } = options;
  const { filesVersion } = machine;
  const found = withCheckedOwner(options, recoverState(fs, folder) ?? initialState(options));
  const saved = found.snapshotMetas.findLast(({ version }) => version === filesVersion);
  const last = found.snapshotMetas.at(-1)!;
  if (saved === undefined && !isOnlyMember(last.config.config, found.owner))
    throw new CorruptionError(
      `${folder}/${STATE_FILE}`,
      0,
      `no record of version ${filesVersion}, where the data files end`,
    );
  const snapshotMeta = saved ?? { ...last, version: filesVersion };
  const older = found.snapshotMetas.filter(({ version }) => version < filesVersion);
  let state: ReplicaState = { ...found, snapshotMetas: [...older, snapshotMeta] };
  if (last.version > filesVersion) saveState(fs, folder, state);
  const log = openWal(options, !isOnlyMember(last.config.config, found.owner), () => {
    if (saveCutTail(fs, folder)) state = { ...state, hasCutTail: true };
  });
  log.raiseTime(state.snapshotTime ?? 0);
  try {
    if (saved !== undefined && contradicts(log, saved)) log.reset(filesVersion);
    const base =
      state.snapshotMetas.find(({ version }) => version >= log.firstVersion - 1) ?? snapshotMeta;
    return { state, log: new ReplicaLog(log, base) };
  } catch (error) {
    log.close();
    throw error;
  }
}

/**
 * Opens the WAL, with its flushed segments if an outside reader needs them and they are intact. A
 * replica with peers automatically repairs damage that loses no record, because it could not open,
 * and so could not vote, otherwise.
 */
function openWal(options: OpenLogOptions, hasPeers: boolean, beforeCut: () => void): Log {
  const { fs, folder, clock, logger, segmentBytes, machine } = options;
  const open = (keepsFlushed = false): Log =>
    Log.open(fs, `${folder}/wal`, {
      clock,
      logger,
      keepsFlushed,
      beforeCut,
      flushedVersion: machine.filesVersion,
      ...(segmentBytes === undefined ? {} : { segmentBytes }),
    });
  try {
    if ((options.heldFrom?.(0) ?? Infinity) <= machine.filesVersion) return open(true);
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    logger.warn('WAL', `${error.message}; opening the WAL without its flushed segments`);
  }
  try {
    return open();
  } catch (error) {
    if (!hasPeers || !(error instanceof CorruptionError)) throw error;
    const repaired = repairLogWithoutLoss(fs, `${folder}/wal`, machine.filesVersion, beforeCut);
    if (repaired === undefined) throw error;
    logger.error('WAL', `${error.message}; no record is lost, and the WAL was rewritten`);
    return open();
  }
}

/** The state of a newly created group. */
function initialState({ id, config }: OpenLogOptions): ReplicaState {
  return {
    owner: id,
    hardState: { term: 0, votedFor: NO_REPLICA },
    snapshotMetas: [{ version: 0, term: 0, config: { version: 0, config } }],
  };
}

/** Whether replica `id` is the group's only member. */
function isOnlyMember(config: Config, id: ReplicaId): boolean {
  return replicas(config).length === 1 && config.voters[0] === id;
}

/**
 * Checks the state's owner, the id of the replica that wrote it, and fills it in if an old file has
 * none (0). A state file of another dnode means that its folder was copied, and two replicas with
 * one identity and vote would break majority overlap.
 */
function withCheckedOwner({ folder, id }: OpenLogOptions, state: ReplicaState): ReplicaState {
  const owner = state.owner === 0 ? dnodeOf(id) : state.owner;
  if (dnodeOf(owner) === dnodeOf(id)) return { ...state, owner };
  const what = `this is the copy of dnode ${dnodeOf(owner)}, and this is dnode ${dnodeOf(id)}`;
  throw new CorruptionError(`${folder}/${STATE_FILE}`, 12, what);
}

/** Whether the log conflicts with the flushed files that the snapshot metadata describes. */
function contradicts(log: Log, { version, term }: SnapshotMeta): boolean {
  if (log.firstVersion <= version) return log.termOf(version) !== term;
  return log.lastVersion > version && log.termOf(version + 1) < term;
}
