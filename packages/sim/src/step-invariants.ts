/** The default of `CoreOptions.electionTicks`. */
import { isDeepStrictEqual } from 'node:util';
import {
  ARBITRATOR,
  NO_REPLICA,
  type Config,
  type ConfigAt,
  type Core,
  type CoreOptions,
  type CoreStart,
  type HardState,
  type IdleCore,
  type Input,
  type Message,
  type Output,
  type Replica,
  type ReplicaId,
} from '@tdnode/sync';
import { CheckError } from './check-error.ts';
import { changedCore } from './observed-core.ts';

const ELECTION_TICKS = 10;
/** A leader may step down this many ticks after its election timeout. */
const LATE_TICKS = 2;

/** Identifies a log entry. */
export interface EntryId {
  readonly version: number;
  readonly term: number;
}

/** Tracks when a leader last received a message from each peer, in its own ticks. */
class PeerActivity {
  readonly #lastMessageAt = new Map<ReplicaId, number>();
  readonly #timeoutTicks: number;
  #now = 0;

  constructor(electionTicks = ELECTION_TICKS) {
    this.#timeoutTicks = electionTicks + LATE_TICKS;
  }

  /**
   * Records an input. A new leader counts all peers as active. A sole voter's pause does not count
   * as its peers' silence, because it cannot be replaced meanwhile.
   */
  note(input: Input | 'start', isLeading: boolean, { voters }: Config): void {
    if (input === 'start') return;
    if (input.kind === 'tick') this.#now += voters.length === 1 ? 1 : input.elapsedTicks;
    else if (input.kind === 'message') this.#lastMessageAt.set(input.message.from, this.#now);
    if (!isLeading) this.#lastMessageAt.clear();
  }

  /**
   * Whether a majority of the electorate was recently active. A new member counts as active when it
   * joins.
   */
  hasMajority({ voters, arbitrator }: Config, self: ReplicaId): boolean {
    const electorate = arbitrator && voters.length === 2 ? [...voters, ARBITRATOR] : voters;
    const active = electorate.filter((id) => {
      const lastMessageAt = this.#lastMessageAt.getOrInsert(id, this.#now);
      return id === self || this.#now - lastMessageAt <= this.#timeoutTicks;
    });
    return active.length > electorate.length / 2;
  }
}

function hasEntry(log: CoreStart['log'], { version, term }: EntryId): boolean {
  return version >= log.firstVersion && version <= log.lastVersion && log.termOf(version) === term;
}

function hasConfigs({ configs = [] }: Extract<Input, { readonly kind: 'appended' }>): boolean {
  return configs.length > 0;
}

/**
 * Checks the rules of "Safety" in docs/internals/protocols/sync.md on every step of every core, so
 * that a bug is caught when it acts and not only when it loses a row. A violation is kept until
 * `check`, because the driver could mistake an exception for a disk error.
 */
export class StepInvariants {
  readonly #replicaOf: (id: ReplicaId) => Replica | undefined;
  /** The candidate that got each vote, by voter and term. */
  readonly #votes = new Map<string, ReplicaId>();
  /** The highest synced and final versions of each replica, across restarts. */
  readonly #marks = new Map<ReplicaId, { synced: number; final: number }>();
  /** The first entry that each replica's last truncation has removed, until it may have got it again. */
  readonly #truncated = new Map<ReplicaId, EntryId>();
  #highestFinal = 0;
  #arbitratorTerm = 0;
  #violation: string | undefined;

  constructor(replicaOf: (id: ReplicaId) => Replica | undefined) {
    this.#replicaOf = replicaOf;
  }

  /** Throws the first violation found since the last call. */
  check(): void {
    const what = this.#violation;
    this.#violation = undefined;
    if (what !== undefined) throw new CheckError(what);
  }

  /**
   * Records a persisted term and vote, and checks that `voter` votes once per term, even across
   * restarts.
   */
  noteVote(voter: ReplicaId, { term, votedFor }: HardState): void {
    if (voter === ARBITRATOR) {
      this.#require(term >= this.#arbitratorTerm, voter, `forgot term ${this.#arbitratorTerm}`);
      this.#arbitratorTerm = term;
    }
    if (votedFor === NO_REPLICA) return;
    const key = `${voter} ${term}`;
    const before = this.#votes.get(key) ?? votedFor;
    this.#votes.set(key, votedFor);
    this.#require(
      before === votedFor,
      voter,
      `votes for ${before} and ${votedFor} in term ${term}`,
    );
  }

  /** Records a completed truncation, which no restart may undo. */
  noteTruncated(id: ReplicaId, firstRemoved: EntryId): void {
    this.#truncated.set(id, firstRemoved);
  }

  /** Allows a replica to start without its final entries, because its disk has damaged them. */
  forgetFinal(id: ReplicaId): void {
    this.#marks.get(id)!.final = 0;
  }

  /** Wraps `core` so that each of its steps is checked. `log` is the log that it reads. */
  checkedCore({ id, electionTicks }: CoreOptions, core: Core, log: CoreStart['log']): Core {
    let { commit, final } = core;
    const marks = this.#marks.getOrInsert(id, { synced: 0, final: 0 });
    this.#require(
      log.lastVersion >= marks.final,
      id,
      `starts without final version ${marks.final}`,
    );
    const truncated = this.#truncated.get(id);
    if (truncated !== undefined)
      this.#require(
        !hasEntry(log, truncated),
        id,
        `starts with truncated version ${truncated.version}`,
      );
    const activity = new PeerActivity(electionTicks);
    let hasNewConfig = false;
    return changedCore(
      core,
      (output, input) => {
        const { config } = core.config;
        const isLeader = output.role === 'master';
        activity.note(input, isLeader, config);
        if (isLeader) {
          this.#checkLeader(id, output, { commit, config, log });
          // A config that waited for disk space may add members that are silent by now. The next
          // tick notices that.
          if (input !== 'start' && input.kind === 'tick') hasNewConfig = false;
          else if (input !== 'start' && input.kind === 'appended')
            hasNewConfig ||= hasConfigs(input);
          if (!hasNewConfig)
            this.#require(activity.hasMajority(config, id), id, 'leads without an active majority');
        }
        commit = output.commit;
        marks.synced = Math.max(marks.synced, core.synced);
        marks.final = Math.max(marks.final, core.final);
        this.#highestFinal = Math.max(this.#highestFinal, core.final);
        if (output.append !== undefined) this.#checkAppend(id, output.append.from, core);
        if (isLeader && core.final > final && core.config.version <= final)
          this.#checkFinal(id, core.final, config);
        ({ final } = core);
        if (input !== 'start' && input.kind === 'filesInstalled')
          this.#checkSnapshotMeta(id, input);
        for (const message of output.messages) this.#checkMessage(id, message, log);
        return output;
      },
      (version, term) => {
        const isSame = hasEntry(log, { version, term });
        this.#require(!isSame, id, `takes files up to ${version}, which is in its log`);
      },
      (idle) => this.#checkedIdle(id, core, idle, activity),
    );
  }

  /** Wraps the shortcut of an idle `core`. The first message from each peer also gets a real step. */
  #checkedIdle(id: ReplicaId, core: Core, idle: IdleCore, activity: PeerActivity): IdleCore {
    const { exchanges } = idle;
    const { config } = core.config;
    const { role } = core;
    const isLeader = role === 'master';
    const unchecked = new Set(exchanges.keys());
    return {
      exchanges,
      tick: (elapsedTicks, tickNumber) => {
        const action = idle.tick(elapsedTicks, tickNumber);
        if (action === 'step') return action;
        activity.note({ kind: 'tick', jitter: 0, elapsedTicks }, isLeader, config);
        if (isLeader)
          this.#require(activity.hasMajority(config, id), id, 'idles without an active majority');
        return action;
      },
      pledgeToSend: (index) => idle.pledgeToSend(index),
      receive: (index, pledge) => {
        const { sent, expected } = exchanges[index]!;
        const input: Input = { kind: 'message', message: { ...expected, pledge } };
        idle.receive(index, pledge);
        activity.note(input, isLeader, config);
        if (!unchecked.delete(index)) return;
        const output = core.step(input);
        const stepped = [output.messages, output.role, core.idle()?.exchanges];
        const responses = isLeader ? [] : [{ ...sent, pledge: idle.pledgeToSend(index) }];
        const isSame = isDeepStrictEqual(stepped, [responses, role, exchanges]);
        this.#require(isSame, id, `is idle, but a step for its ${expected.kind} does more`);
      },
    };
  }

  /**
   * A leader may commit or change membership only with an entry of its own term committed, unless
   * it is the sole voter.
   */
  #checkLeader(
    id: ReplicaId,
    output: Output,
    before: { readonly commit: number; readonly config: Config; readonly log: CoreStart['log'] },
  ): void {
    const { commit, term, write } = output;
    const hasAdvanced =
      commit > before.commit || write?.some(({ kind }) => kind === 'config') === true;
    if (!hasAdvanced || before.config.voters.length === 1) return;
    const what = `commits or changes members at ${commit} before an entry of term ${term}`;
    this.#require(before.log.termOf(commit) === term, id, what);
  }

  /**
   * Checks that a majority has synced a final version. Two voters are exempt, because the
   * arbitrator may stand in for one.
   */
  #checkFinal(id: ReplicaId, final: number, { voters }: Config): void {
    const synced = voters.filter((voter) => (this.#marks.get(voter)?.synced ?? 0) >= final);
    const isFinal = voters.length === 2 || synced.length > voters.length / 2;
    this.#require(isFinal, id, `takes ${final} for final, which no majority has synced`);
  }

  /** Checks that entries do not count as synced before they are written. */
  #checkAppend(id: ReplicaId, from: number, { synced }: Core): void {
    this.#require(synced < from, id, `takes ${synced} for synced, but is about to write ${from}`);
    // A later leader may send a truncated entry again.
    if (from <= (this.#truncated.get(id)?.version ?? 0)) this.#truncated.delete(id);
  }

  #checkSnapshotMeta(
    id: ReplicaId,
    { version, config }: { readonly version: number; readonly config: ConfigAt },
  ): void {
    const what = `files up to ${version} came with the members of ${config.version}`;
    this.#require(config.version <= version, id, what);
  }

  /**
   * Checks that the era of an in-sync set is final, that an acknowledged entry matches the leader's,
   * and that a transfer target has the whole log.
   */
  #checkMessage(id: ReplicaId, message: Message, log: CoreStart['log']): void {
    if (message.kind === 'inSync') {
      const { era } = message.inSync;
      this.#require(era <= this.#highestFinal, id, `registers era ${era}, which is not final`);
    }
    const isAck = message.kind === 'appendAck' && !message.isRefused;
    if (!isAck && message.kind !== 'timeoutNow') return;
    const other = this.#replicaOf(message.to);
    if (other?.term !== message.term || other.failure !== undefined) return;
    if (!isAck) {
      const isTargetCurrent =
        this.#replicaOf(id)?.role !== 'master' || other.lastVersion >= log.lastVersion;
      this.#require(
        isTargetCurrent,
        id,
        `hands over to ${message.to}, which lacks its last entries`,
      );
      return;
    }
    const version = Math.min(message.version, other.lastVersion);
    if (version < Math.max(log.firstVersion, other.firstVersion) || other.role !== 'master') return;
    const isEqual = version <= log.lastVersion && log.termOf(version) === other.termOf(version);
    this.#require(isEqual, id, `acknowledges ${version}, which is another entry at ${message.to}`);
  }

  #require(isTrue: boolean, id: ReplicaId, what: string): void {
    if (!isTrue) this.#violation ??= `replica ${id} ${what}`;
  }
}
