/**
 * Opening a replica's log: what the state file, the log and the state machine's files say must fit together.
 *
 * A crash may have come between any two of: noting an anchor, switching files, cutting or starting over the log.
 * So: if the files hold more than the log, or something else than it does at their last version, the log is
 * started over after them; the anchor noted before the switch knows the term there.
 *
 * An anchor above the files was noted for files that did not come: a power cut may have taken its version from the log, and
 * the next entry there is of another term. So it is forgotten before anything is written.
 *
 * A group of one notes an anchor only when the last one's term or config no longer holds (`stable-state.ts`): where its
 * files end, it is as the last one says.
 */
import { CorruptionError, dnodeOf, type Clock, type FileSystem, type Logger } from '@tdnode/common';
import { Log, repairLogWithoutLoss } from '@tdnode/wal';
import { replicas } from '../core/config.ts';
import { NOBODY, type Config, type ReplicaId } from '../core/types.ts';
import { ReplicaLog } from './replica-log.ts';
import type { StateMachine } from './state-machine.ts';
import {
  STATE_FILE,
  loadState,
  saveState,
  type Anchor,
  type ReplicaState,
} from './replica-state.ts';

/** What is to be opened. */
export interface OpenLog {
  readonly fs: FileSystem;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The replica's folder; its log is in `wal/`. */
  readonly folder: string;
  readonly segmentBytes?: number;
  /** This replica, where no state names it yet. */
  readonly id: ReplicaId;
  /** The members when the group was made; counts only the first time. */
  readonly config: Config;
  readonly machine: Pick<StateMachine, 'filesVersion'>;
  /** See `ReplicaServices.heldFrom`. */
  readonly heldFrom?: (logBytes: number) => number;
}

/** What was opened. */
export interface OpenedLog {
  readonly state: ReplicaState;
  readonly log: ReplicaLog;
}

/** See the head of this file. Throws CorruptionError. */
export function openLog(options: OpenLog): OpenedLog {
  const { fs, folder, machine } = options;
  const { filesVersion } = machine;
  // What is read has to be on the disk: the process before may have been killed between a new name and its sync.
  fs.syncFolder(folder);
  const found = ownState(options, loadState(fs, folder) ?? firstState(options));
  const noted = found.anchors.findLast(({ version }) => version === filesVersion);
  const last = found.anchors.at(-1)!;
  if (noted === undefined && !isOnly(last.config.config, found.owner))
    throw new CorruptionError(
      `${folder}/${STATE_FILE}`,
      0,
      `no record of version ${filesVersion}, where the data files end`,
    );
  const anchor = noted ?? { ...last, version: filesVersion };
  const older = found.anchors.filter(({ version }) => version < filesVersion);
  const state = { ...found, anchors: [...older, anchor] };
  if (last.version > filesVersion) saveState(fs, folder, state);
  const log = openWal(options, !isOnly(last.config.config, found.owner));
  log.raiseTime(state.snapshotTime ?? 0);
  try {
    if (noted !== undefined && contradicts(log, noted)) log.reset(filesVersion);
    const base = state.anchors.find(({ version }) => version >= log.firstVersion - 1) ?? anchor;
    return { state, log: new ReplicaLog(log, base) };
  } catch (error) {
    log.close();
    throw error;
  }
}

/** A replica with peers repairs damage that costs no record, because it could not vote otherwise. */
function openWal(options: OpenLog, hasPeers: boolean): Log {
  const { fs, folder, clock, logger, segmentBytes, machine } = options;
  const open = (keepsFlushed = false): Log =>
    Log.open(fs, `${folder}/wal`, {
      clock,
      logger,
      keepsFlushed,
      committedVersion: machine.filesVersion,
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
    if (repairLogWithoutLoss(fs, `${folder}/wal`, machine.filesVersion) === undefined) throw error;
    logger.error('WAL', `${error.message}; no record is lost, and the WAL was rewritten`);
    return open();
  }
}

/** A group as it was made: nothing is known of later versions. */
function firstState({ id, config }: OpenLog): ReplicaState {
  return {
    owner: id,
    hardState: { term: 0, votedFor: NOBODY },
    anchors: [{ version: 0, term: 0, config: { version: 0, config } }],
  };
}

/** Whether the group has this one replica. */
function isOnly(config: Config, id: ReplicaId): boolean {
  return replicas(config).length === 1 && config.voters[0] === id;
}

/**
 * The state with its owner's name. A state that a replica of another dnode wrote came here by a copy of its folder: two
 * replicas with one vote and one memory would break every majority.
 */
function ownState({ folder, id }: OpenLog, state: ReplicaState): ReplicaState {
  const owner = state.owner === 0 ? dnodeOf(id) : state.owner;
  if (dnodeOf(owner) === dnodeOf(id)) return { ...state, owner };
  const what = `this is the copy of dnode ${dnodeOf(owner)}, and this is dnode ${dnodeOf(id)}`;
  throw new CorruptionError(`${folder}/${STATE_FILE}`, 12, what);
}

/** Whether the log is not a continuation of the files. */
function contradicts(log: Log, { version, term }: Anchor): boolean {
  if (log.firstVersion <= version) return log.termOf(version) !== term;
  return log.lastVersion > version && log.termOf(version + 1) < term;
}
