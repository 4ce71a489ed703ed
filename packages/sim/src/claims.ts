/**
 * What docs/protocol/sync.md says of single steps ("Why it is safe"), held against every step of every replica. A bug shows
 * here as soon as it acts, before more bad luck has made it cost a row. What is wrong is kept until `check`: whoever is in
 * between may take an error for a disk's.
 */
import {
  ARBITRATOR,
  NOBODY,
  type Config,
  type ConfigAt,
  type Core,
  type CoreOptions,
  type CoreStart,
  type HardState,
  type Input,
  type Message,
  type Output,
  type Replica,
  type ReplicaId,
} from '@tdnode/sync';
import { CheckError } from './check-error.ts';
import { changedCore } from './observed-core.ts';

const ELECTION_TICKS = 10;
/** A master may lead for so many ticks longer than the silence that it allows. */
const LATE_TICKS = 2;

/** Whom a replica has heard, and when, in ticks of its own. */
class Hearing {
  readonly #heardAt = new Map<ReplicaId, number>();
  readonly #patience: number;
  #now = 0;

  constructor(electionTicks = ELECTION_TICKS) {
    this.#patience = electionTicks + LATE_TICKS;
  }

  /**
   * Takes an event; whoever begins to lead has just heard everybody. Nobody takes the place of an only voter that was paused:
   * then the silence was its own.
   */
  note(input: Input | 'start', isLeading: boolean, { voters }: Config): void {
    if (input === 'start') return;
    if (input.kind === 'tick') this.#now += voters.length === 1 ? 1 : input.passed;
    else if (input.kind === 'message') this.#heardAt.set(input.message.from, this.#now);
    if (!isLeading) this.#heardAt.clear();
  }

  /** Whether a majority of those who decide was heard lately; who joined counts from then on. */
  hasMajority({ voters, arbitrator }: Config, self: ReplicaId): boolean {
    const deciding = arbitrator && voters.length === 2 ? [...voters, ARBITRATOR] : voters;
    const heard = deciding.filter((id) => {
      if (!this.#heardAt.has(id)) this.#heardAt.set(id, this.#now);
      return id === self || this.#now - this.#heardAt.get(id)! <= this.#patience;
    });
    return heard.length > deciding.length / 2;
  }
}

function hasConfigs({ configs = [] }: Extract<Input, { readonly kind: 'appended' }>): boolean {
  return configs.length > 0;
}

/** See the head of this file. */
export class Claims {
  readonly #replicaOf: (id: ReplicaId) => Replica | undefined;
  /** By voter and term: whose vote it is. */
  readonly #votes = new Map<string, ReplicaId>();
  /** By replica, over all its restarts: the highest version that it has synced, and that it knew to be final. */
  readonly #marks = new Map<ReplicaId, { synced: number; final: number }>();
  #arbitratorTerm = 0;
  #broken: string | undefined;

  constructor(replicaOf: (id: ReplicaId) => Replica | undefined) {
    this.#replicaOf = replicaOf;
  }

  /** Throws what was found since the last time. */
  check(): void {
    const what = this.#broken;
    this.#broken = undefined;
    if (what !== undefined) throw new CheckError(what);
  }

  /** `voter` has this term and vote on its disk: one vote a term, whatever happens to its process. */
  noteVote(voter: ReplicaId, { term, votedFor }: HardState): void {
    if (voter === ARBITRATOR) {
      this.#claim(term >= this.#arbitratorTerm, voter, `forgot term ${this.#arbitratorTerm}`);
      this.#arbitratorTerm = term;
    }
    if (votedFor === NOBODY) return;
    const key = `${voter} ${term}`;
    const before = this.#votes.get(key) ?? votedFor;
    this.#votes.set(key, votedFor);
    this.#claim(before === votedFor, voter, `votes for ${before} and ${votedFor} in term ${term}`);
  }

  /** `core`, held to its word; `log` is the one that it reads. */
  heldCore({ id, electionTicks }: CoreOptions, core: Core, log: CoreStart['log']): Core {
    let { commit, final } = core;
    const marks = this.#marks.get(id) ?? { synced: 0, final: 0 };
    this.#marks.set(id, marks);
    this.#claim(log.lastVersion >= marks.final, id, `starts without final version ${marks.final}`);
    const hearing = new Hearing(electionTicks);
    let areNew = false;
    return changedCore(
      core,
      (output, input) => {
        const { config } = core.config;
        const isMaster = output.role === 'master';
        hearing.note(input, isMaster, config);
        if (isMaster) {
          this.#checkMaster(id, output, { commit, config, log });
          // Members that waited for room on the disk may come when they are silent: the next tick notices.
          if (input !== 'start' && input.kind === 'tick') areNew = false;
          else if (input !== 'start' && input.kind === 'appended') areNew ||= hasConfigs(input);
          if (!areNew)
            this.#claim(hearing.hasMajority(config, id), id, 'leads and hears no majority');
        }
        commit = output.commit;
        marks.synced = Math.max(marks.synced, core.synced);
        marks.final = Math.max(marks.final, core.final);
        if (isMaster && core.final > final && core.config.version <= final)
          this.#checkFinal(id, core.final, config);
        ({ final } = core);
        if (input !== 'start' && input.kind === 'filesInstalled') this.#checkAnchor(id, input);
        for (const message of output.messages) this.#checkMessage(id, message, log);
        return output;
      },
      (version, term) => {
        const has = version >= log.firstVersion && version <= log.lastVersion;
        const isSame = has && log.termOf(version) === term;
        this.#claim(!isSame, id, `takes files up to ${version}, which is in its log`);
      },
    );
  }

  /** Safe is what an entry of the own term is upon; so are new members. Who decides alone needs none. */
  #checkMaster(
    id: ReplicaId,
    output: Output,
    before: { readonly commit: number; readonly config: Config; readonly log: CoreStart['log'] },
  ): void {
    const { commit, term, write } = output;
    const isNews = commit > before.commit || write?.some(({ kind }) => kind === 'config') === true;
    if (!isNews || before.config.voters.length === 1) return;
    const what = `commits or changes members at ${commit} before an entry of term ${term}`;
    this.#claim(before.log.termOf(commit) === term, id, what);
  }

  /** Two voters may decide with the arbitrator instead of each other. */
  #checkFinal(id: ReplicaId, final: number, { voters }: Config): void {
    const synced = voters.filter((voter) => (this.#marks.get(voter)?.synced ?? 0) >= final);
    const isFinal = voters.length === 2 || synced.length > voters.length / 2;
    this.#claim(isFinal, id, `takes ${final} for final, which no majority has synced`);
  }

  #checkAnchor(
    id: ReplicaId,
    { version, config }: { readonly version: number; readonly config: ConfigAt },
  ): void {
    const what = `files up to ${version} came with the members of ${config.version}`;
    this.#claim(config.version <= version, id, what);
  }

  /** What is acknowledged is equal there, and an heir has everything. */
  #checkMessage(id: ReplicaId, message: Message, log: CoreStart['log']): void {
    const isAck = message.kind === 'appendAck' && !message.isRefused;
    if (!isAck && message.kind !== 'timeoutNow') return;
    const other = this.#replicaOf(message.to);
    if (other?.term !== message.term || other.failure !== undefined) return;
    if (!isAck) {
      const isHeir = this.#replicaOf(id)?.role !== 'master' || other.lastVersion >= log.lastVersion;
      this.#claim(isHeir, id, `hands over to ${message.to}, which lacks its last entries`);
      return;
    }
    const version = Math.min(message.version, other.lastVersion);
    if (version < Math.max(log.firstVersion, other.firstVersion) || other.role !== 'master') return;
    const isEqual = version <= log.lastVersion && log.termOf(version) === other.termOf(version);
    this.#claim(isEqual, id, `acknowledges ${version}, which is another entry at ${message.to}`);
  }

  #claim(isTrue: boolean, id: ReplicaId, what: string): void {
    if (!isTrue) this.#broken ??= `replica ${id} ${what}`;
  }
}
