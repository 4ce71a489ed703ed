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
    file: 'sync/src/driver/holding.ts',
    from: 'const { syncedVersion } = log;',
    to: 'const syncedVersion = log.lastVersion;',
  },
  'no pre-vote': {
    file: 'sync/src/core/election.ts',
    from: 'if (!settleVotes(state)) askForVotes(state, state.term + 1);',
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
    to: 'hardState: { term, votedFor: NOBODY }',
  },
  'lost truncation': {
    file: 'wal/src/log.ts',
    from: 'this.#handle.truncate(this.#size);\n    } catch (cause) {\n      throw',
    to: '} catch (cause) {\n      throw',
  },
  'commit without an entry of the own term': {
    file: 'sync/src/core/commit.ts',
    from: 'agreed >= leading.termStart || voters.length === 1',
    to: 'true',
  },
  'a strike counts before the arbitrator has it': {
    file: 'sync/src/core/in-sync.ts',
    from: '      registered.members.includes(id) ||\n',
    to: '      (asked === undefined && registered.members.includes(id)) ||\n',
  },
  'a master without a majority stays': {
    file: 'sync/src/core/step-master.ts',
    from: 'if (!hearsMajority(state, leading)) {',
    to: 'if (false) {',
  },
  'the arbitrator forgets its term and vote': {
    file: 'sync/src/driver/arbitrator.ts',
    from: 'body.f64(state.term);\n  body.i32(state.votedFor);',
    to: 'body.f64(Math.max(0, state.term - 1)); body.i32(-1);',
  },
  'members change before an own entry is committed': {
    file: 'sync/src/core/change.ts',
    from: 'state.final >= leading.termStart || last.config.voters.length === 1',
    to: 'true',
  },
  'files replace a log that has more': {
    file: 'sync/src/core/core.ts',
    from: 'return version > log.lastVersion || log.termOf(version) !== term;',
    to: 'return true;',
  },
  'a slave acknowledges what it did not compare': {
    file: 'sync/src/core/step-slave.ts',
    from: 'version: Math.min(state.persisted, state.matched),',
    to: 'version: state.persisted,',
  },
  'a handover leaves the last writes behind': {
    file: 'sync/src/core/change.ts',
    from: 'follower.matched < state.log.lastVersion',
    to: 'follower.matched < state.commit',
  },
  'files come with the newest config': {
    file: 'sync/src/core/core.ts',
    from: 'const last = known.at(-1) ?? configs[0]!;',
    to: 'const last = configs.at(-1)!;',
  },
  'a slave shows what may be undone': {
    file: 'sync/src/driver/replica.ts',
    from: "(this.#role === 'master' || this.applied <= this.commit)",
    to: 'true',
  },
  'the log is not synced behind the answers': {
    file: 'sync/src/driver/replica.ts',
    from: 'this.#log.log.syncLater();',
    to: '',
  },
  'files hold what only this replica has synced': {
    file: 'sync/src/core/commit.ts',
    from: 'agreedOn(state, leading, syncedBy)',
    to: 'Math.min(state.commit, state.synced)',
  },
  'damage is taken for a torn end': {
    file: 'wal/src/recover.ts',
    from: 'if (scan.lastVersion + 1 > knownSynced) return;',
    to: 'return;',
  },
  'a damaged copy is the source of a snapshot': {
    file: 'sync/src/restore/restore.ts',
    from: 'this.#refill?.isPromising === true ? undefined : machine.openSnapshot()',
    to: 'machine.openSnapshot()',
  },
} as const satisfies Readonly<Record<string, PlantedChange>>;

/** Name of a planted bug. */
export type Plant = keyof typeof PLANTED;

/** The names of all planted bugs. */
export const PLANTS = Object.keys(PLANTED) as readonly Plant[];

/** The bugs that a few seeds find. */
export const QUICK_PLANTS: readonly Plant[] = [
  'acknowledge before sync',
  'no pre-vote',
  'apply past commit',
  'commit without an entry of the own term',
  'members change before an own entry is committed',
  'the log is not synced behind the answers',
  'a damaged copy is the source of a snapshot',
];

/**
 * The bugs that 200 seeds do not find, because they need a log divergence that elections rarely
 * produce.
 */
const OPEN_PLANTS: readonly Plant[] = ['a slave acknowledges what it did not compare'];

/** The bugs that 200 seeds find. */
export const FOUND_PLANTS = PLANTS.filter((plant) => !OPEN_PLANTS.includes(plant));

/** The source replacement that injects a bug. */
export function plantedChange(plant: Plant): PlantedChange {
  return PLANTED[plant];
}
