/**
 * Wrappers that observe or modify a core's outputs. They use a class with explicit methods, because
 * the driver calls the core constantly.
 */
import type {
  ConfigAt,
  Core,
  HardState,
  IdleCore,
  Input,
  Output,
  PeerView,
  Refusal,
  ReplicaId,
} from '@tdnode/sync';

/** The events that `observedCore` reports. */
export interface CoreEvents {
  /** The core granted its vote to another replica. */
  voted(): void;
  /** The previous output was executed, and another step follows. */
  executed(): void;
  /** This term and vote are about to be written. */
  savingVote(vote: HardState): void;
  /** The core became leader of `term`. `isTransfer` means that the previous leader requested it. */
  elected(term: number, isTransfer: boolean): void;
  /** The log is about to be truncated after `version`. */
  truncating(version: number): void;
  /** Another config is in effect. */
  changedMembers(): void;
  /** A snapshot was installed. */
  installed(): void;
}

/** Wraps `core` so that it reports to `events`. */
export function observedCore(core: Core, events: CoreEvents): Core {
  let leaderTerm = -1;
  let transferTerm = -1;
  let configVersion = core.config.version;
  return changedCore(core, (output, input) => {
    events.executed();
    if (output.hardState !== undefined) events.savingVote(output.hardState);
    if (output.truncateAfter !== undefined) events.truncating(output.truncateAfter);
    if (input !== 'start' && input.kind === 'filesInstalled') events.installed();
    if (core.config.version !== configVersion) events.changedMembers();
    configVersion = core.config.version;
    for (const message of output.messages)
      if (message.kind === 'voteAck' && message.isGranted && !message.isPreVote) events.voted();
      else if (message.kind === 'vote' && message.isTransfer) transferTerm = message.term;
    if (output.role === 'master' && output.term !== leaderTerm) {
      leaderTerm = output.term;
      events.elected(output.term, output.term === transferTerm);
    }
    return output;
  });
}

/**
 * Wraps `core` so that `change` can replace each output. `onNeedsSnapshot` is called for each
 * snapshot that it accepts, and `changeIdle` can replace each shortcut for an idle replica.
 */
export function changedCore(
  core: Core,
  change: (output: Output, input: Input | 'start') => Output,
  onNeedsSnapshot?: (version: number, term: number) => void,
  changeIdle = (idle: IdleCore): IdleCore => idle,
): Core {
  return new ChangedCore(core, change, onNeedsSnapshot, changeIdle);
}

class ChangedCore implements Core {
  readonly #core: Core;
  readonly #change: (output: Output, input: Input | 'start') => Output;
  readonly #onNeedsSnapshot: ((version: number, term: number) => void) | undefined;
  readonly #changeIdle: (idle: IdleCore) => IdleCore;

  constructor(
    core: Core,
    change: (output: Output, input: Input | 'start') => Output,
    onNeedsSnapshot: ((version: number, term: number) => void) | undefined,
    changeIdle: (idle: IdleCore) => IdleCore,
  ) {
    this.#changeIdle = changeIdle;
    this.#core = core;
    this.#change = change;
    this.#onNeedsSnapshot = onNeedsSnapshot;
  }

  step(input: Input): Output {
    return this.#change(this.#core.step(input), input);
  }

  start(): Output {
    return this.#change(this.#core.start(), 'start');
  }

  idle(): IdleCore | undefined {
    const idle = this.#core.idle();
    return idle && this.#changeIdle(idle);
  }

  refusal(): Refusal | undefined {
    return this.#core.refusal();
  }

  get role(): Core['role'] {
    return this.#core.role;
  }

  get term(): number {
    return this.#core.term;
  }

  get leader(): ReplicaId {
    return this.#core.leader;
  }

  get commit(): number {
    return this.#core.commit;
  }

  get config(): ConfigAt {
    return this.#core.config;
  }

  configAt(version: number): ConfigAt {
    return this.#core.configAt(version);
  }

  needsSnapshot(version: number, term: number): boolean {
    const isWanted = this.#core.needsSnapshot(version, term);
    if (isWanted) this.#onNeedsSnapshot?.(version, term);
    return isWanted;
  }

  get isAlone(): boolean {
    return this.#core.isAlone;
  }

  get blockingFullFollowers(): Core['blockingFullFollowers'] {
    return this.#core.blockingFullFollowers;
  }

  get isReadable(): boolean {
    return this.#core.isReadable;
  }

  get leaseTicks(): number {
    return this.#core.leaseTicks;
  }

  get hasOutlastedPledges(): boolean {
    return this.#core.hasOutlastedPledges;
  }

  get keepLogFrom(): number {
    return this.#core.keepLogFrom;
  }

  get final(): number {
    return this.#core.final;
  }

  get synced(): number {
    return this.#core.synced;
  }

  get wanted(): number {
    return this.#core.wanted;
  }

  get peers(): readonly PeerView[] {
    return this.#core.peers;
  }
}
