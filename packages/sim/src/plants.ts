/**
 * Bugs that are injected to test that the checkers find them (mutation testing). Each is a text
 * replacement in the product's source, applied while a separate simulation is bundled, so the
 * product has no hooks for them.
 */

/** A replacement in one file, in which `from` must occur exactly once. */
export interface PlantedChange {
  /** Relative to `packages/`. */
  readonly file: string;
  readonly from: string;
  readonly to: string;
}

const PLANTED = {
  'acknowledge before sync': {
    file: 'sync/src/driver/durability-tracker.ts',
    from: 'const { syncedVersion } = log;',
    to: 'const syncedVersion = log.lastVersion;',
  },
  'two synced replicas acknowledge before the commit': {
    file: 'vnode/src/replication/open-replica.ts',
    from: "needsMajority ? 'majority' : options.quorum",
    to: 'options.quorum',
  },
  "the lease counts from a response's arrival": {
    file: 'sync/src/core/peer-lease.ts',
    from: 'this.#extend(pledge.sentTick +',
    to: 'this.#extend(nowTick +',
  },
  'a broken connection ends a pledge': {
    file: 'sync/src/core/lease.ts',
    from: 'state.electionElapsed, state.pledgedTicks)',
    to: 'state.electionElapsed)',
  },
  'no pre-vote': {
    file: 'sync/src/core/election.ts',
    from: 'if (!tallyVotes(state)) requestVotes(state, state.term + 1);',
    to: 'campaign(state, false);',
  },
  'apply past commit': {
    file: 'sync/src/core/core.ts',
    from: 'appliable: state.appliable,',
    to: 'appliable: state.log.lastVersion,',
  },
  'stale vote': {
    file: 'sync/src/core/core.ts',
    from: 'hardState: { term, votedFor }',
    to: 'hardState: { term, votedFor: NO_REPLICA }',
  },
  'lost truncation': {
    file: 'wal/src/log.ts',
    from: 'this.#handle.truncate(this.#size);\n    } catch (cause) {\n      throw',
    to: '} catch (cause) {\n      throw',
  },
  'commit without an entry of the current term': {
    file: 'sync/src/core/commit.ts',
    from: 'agreed >= leading.termStart || voters.length === 1',
    to: 'true',
  },
  'an in-sync removal counts before the arbitrator has it': {
    file: 'sync/src/core/in-sync.ts',
    from: '      registered.members.includes(id) ||\n',
    to: '      (requested === undefined && registered.members.includes(id)) ||\n',
  },
  'a leader without a majority does not step down': {
    file: 'sync/src/core/step-leader.ts',
    from: 'if (!hasActiveMajority(state, leading)) {',
    to: 'if (false) {',
  },
  'an idle leader does not count silence': {
    file: 'sync/src/core/idle.ts',
    from: 'follower.silentTicks += elapsedTicks;',
    to: '',
  },
  'an idle follower does not count silence': {
    file: 'sync/src/core/idle.ts',
    from: 'state.electionElapsed = elapsed;',
    to: '',
  },
  'the arbitrator forgets its term and vote': {
    file: 'sync/src/driver/arbitrator.ts',
    from: 'body.f64(state.term);\n  body.i32(state.votedFor);',
    to: 'body.f64(Math.max(0, state.term - 1)); body.i32(-1);',
  },
  'members change before the leader has committed an entry': {
    file: 'sync/src/core/change.ts',
    from: 'state.final >= leading.termStart || last.config.voters.length === 1',
    to: 'true',
  },
  'a snapshot replaces a longer log': {
    file: 'sync/src/core/core.ts',
    from: 'return version > log.lastVersion || log.termOf(version) !== term;',
    to: 'return true;',
  },
  'a follower acknowledges unmatched entries': {
    file: 'sync/src/core/step-follower.ts',
    from: 'version: Math.min(state.persisted, state.matched),',
    to: 'version: state.persisted,',
  },
  'a leadership transfer loses the last writes': {
    file: 'sync/src/core/change.ts',
    from: 'follower.matched < state.log.lastVersion',
    to: 'follower.matched < state.commit',
  },
  'a snapshot carries the newest config': {
    file: 'sync/src/core/core.ts',
    from: 'const last = known.at(-1) ?? configs[0]!;',
    to: 'const last = configs.at(-1)!;',
  },
  'a follower serves uncommitted entries': {
    file: 'sync/src/driver/replica.ts',
    from: 'this.#core.isReadable && this.applied <= this.commit',
    to: 'this.#core.isReadable',
  },
  'the WAL is not synced in the background': {
    file: 'sync/src/driver/replica.ts',
    from: 'this.#log.log.syncLater();',
    to: '',
  },
  'a flush covers entries that only the leader has synced': {
    file: 'sync/src/core/commit.ts',
    from: 'quorumMark(state, leading, syncedOn)',
    to: 'Math.min(state.commit, state.synced)',
  },
  'corruption is mistaken for a torn tail': {
    file: 'wal/src/recover.ts',
    from: 'if (scan.lastVersion + 1 > knownSynced) return;',
    to: 'return;',
  },
  'a damaged copy is the source of a snapshot': {
    file: 'sync/src/snapshot/snapshot-transfer.ts',
    from: 'this.#refill?.mayStillRecover === true ? undefined : machine.openSnapshot()',
    to: 'machine.openSnapshot()',
  },
  'truncated entries still count as synced': {
    file: 'sync/src/core/step-follower.ts',
    from: 'state.synced = Math.min(state.synced, version);',
    to: '',
  },
  'an in-sync set is registered before its era is final': {
    file: 'sync/src/core/in-sync.ts',
    from: 'era <= state.final ||',
    to: 'era <= state.commit ||',
  },
  'a truncation is not synced': {
    file: 'wal/src/log.ts',
    from: 'throw this.#syncs.fail(cause);\n    }\n    this.#syncFiles();',
    to: 'throw this.#syncs.fail(cause); }',
  },
  'a reopened WAL is synced without being written again': {
    file: 'wal/src/unsynced-segments.ts',
    from: 'handle.write(bytes.subarray(at, at + WRITE_BYTES), at);',
    to: '{}',
  },
  'a replica with a cut tail votes like any other': {
    file: 'sync/src/core/cut-tail.ts',
    from: 'if (cutTail === undefined || !isBehind(candidate, cutTail.formerEnd)) return true;',
    to: 'return true;',
  },
  'a second restart forgets a cut tail': {
    file: 'sync/src/driver/replica-state.ts',
    from: 'body.u8(hasCutTail ? CUT_TAIL : 0);',
    to: '',
  },
  'the journal is not synced': {
    file: 'wal/src/journal/writer.ts',
    from: 'file.sync();',
    to: '',
  },
  'a refused entry of the journal counts as stored': {
    file: 'wal/src/journal/journal.ts',
    from: 'refusals !== this.#seenRefusals',
    to: 'false',
  },
  "a journal's file is reused before the WALs are synced": {
    file: 'wal/src/journal/journaled-batches.ts',
    from: 'this.#releasingVersion = this.#addedVersion;',
    to: '',
  },
} as const satisfies Readonly<Record<string, PlantedChange>>;

/** Name of a planted bug. */
export type Plant = keyof typeof PLANTED;

/** The names of all planted bugs. */
export const PLANTS = Object.keys(PLANTED) as readonly Plant[];

/** One bug of the disks and one of the elections. Each search builds the simulation anew, so the others are left to the full run. */
export const QUICK_PLANTS: readonly Plant[] = [
  'acknowledge before sync',
  'commit without an entry of the current term',
];

/** The bugs that no test searches for, because they need a log divergence that elections rarely produce. */
const OPEN_PLANTS: readonly Plant[] = ['a follower acknowledges unmatched entries'];

/** The bugs that the simulation must find. */
export const FOUND_PLANTS = PLANTS.filter((plant) => !OPEN_PLANTS.includes(plant));

/** The source replacement that injects a bug. */
export function plantedChange(plant: Plant): PlantedChange {
  return PLANTED[plant];
}
