import {
  CorruptionError,
  bySchema,
  isSystemError,
  markSubmit,
  readGroups,
  updateOf,
  type Clock,
  type DbOptions,
  type SubmitMark,
  type SubmitRule,
} from '@tdnode/common';
import { duplicatePolicyOf, type Store } from '@tdnode/tsdb';
import { RECORD_HEADER_BYTES, recordBytes } from '@tdnode/wal';
import type { Meta } from '../meta/meta.ts';
import { requireRoomForTombstones, tidsOfGroup } from '../submit-check.ts';
import { payloadOf, type CheckedSubmit, type VnodeWrite } from '../vnode-write.ts';
import { CountingBudget } from './counting-budget.ts';
import {
  combine,
  resolveDuplicates,
  type Comparison,
  type Outcome,
  type Resolution,
} from './resolve.ts';
import { SentGroup } from './sent-group.ts';

const OUTCOMES: Readonly<Record<SubmitRule, Outcome>> = {
  ignore: 'first',
  overwrite: 'named',
  complete: 'completed',
};

/** The parts of a vnode that are read. */
interface Host {
  readonly config: { readonly vgId: number };
  readonly options: DbOptions;
  readonly clock: Clock;
  readonly meta: Meta;
  readonly store: Store;
}

/** The submits of a batch that are not in the store yet. The next one may repeat their timestamps. */
export interface EarlierSubmits {
  /** Makes the store's `newest` cover them. */
  cover(): void;
  /** Logs them and puts them into the store. */
  apply(): void;
}

/** Decides which submits a leader compares with its store before it logs them, and counts the discarded rows. */
export class Duplicates {
  readonly #vnode: Host;
  #discarded = 0;
  #unchecked = 0;

  constructor(vnode: Host) {
    this.#vnode = vnode;
  }

  get counts(): { readonly discarded: number; readonly unchecked: number } {
    return { discarded: this.#discarded, unchecked: this.#unchecked };
  }

  /**
   * Returns the submit to log. If the outcome cannot be worked out, it sets the write's error and
   * returns undefined.
   */
  resolve(submit: CheckedSubmit, earlier: EarlierSubmits): CheckedSubmit | undefined {
    const { store, options, clock } = this.#vnode;
    const { groups, tids, mark } = submit;
    if (mark.mode !== 'insert') return submit;
    const wanted = this.#wantedOutcome(submit);
    const isStorePolicy = wanted === duplicatePolicyOf(options.update);
    if (isStorePolicy && wanted !== 'first') return submit;
    earlier.cover();
    let lateRows = 0;
    for (let i = 0; i < groups.length; i++) lateRows += store.newest.lateRows(groups[i]!, tids[i]!);
    if (lateRows === 0) return submit;
    if (!isStorePolicy) {
      earlier.apply();
      try {
        return this.#rewrite(submit, this.#compare(submit, wanted));
      } catch (error) {
        // A write of schemaless points must not be refused because of a damaged file. Its
        // duplicates are then resolved by the store's own policy.
        if (wanted === 'completed' && isUnreadable(error)) {
          this.#unchecked += lateRows;
          return submit;
        }
        submit.write.error = error;
        return undefined;
      }
    }
    const count = (): void => {
      earlier.apply();
      this.#count(submit, lateRows);
    };
    if (mark.rule === 'ignore') count();
    else if (!CountingBudget.of(clock).run(count)) this.#unchecked += lateRows;
    return submit;
  }

  /**
   * Handles a step of an `update`. Such a step replaces whole rows, but cannot name the kept
   * (dropped, but restorable) columns. This rewrites it to carry over their stored values.
   */
  carryKeptColumns(write: VnodeWrite, mark: SubmitMark): void {
    const { meta } = this.#vnode;
    if (mark.mode !== 'replace' || !meta.hasKeptColumns) return;
    const submit = this.#submitOf(write, mark);
    const comparison = this.#comparison(submit, 'named');
    if (comparison.groups.every((group) => group.namedColumns.length === group.allColumns.length))
      return;
    this.#rewrite(submit, {
      discarded: 0,
      rewritten: { payload: combine(comparison), mode: 'replace' },
    });
  }

  #wantedOutcome({ mark }: CheckedSubmit): Outcome {
    const { options } = this.#vnode;
    if (mark.rule !== undefined) return OUTCOMES[mark.rule];
    // A pipe sends its source's WAL, whose rows are meant for a store of the same policy.
    return duplicatePolicyOf(mark.copiedFrom === 0 ? updateOf(options) : options.update);
  }

  /** Counts the rows that the store will discard by itself. */
  #count(submit: CheckedSubmit, lateRows: number): void {
    try {
      this.#compare(submit, 'first');
    } catch (error) {
      if (!isUnreadable(error)) throw error;
      // The rows are stored correctly without the count, and may be the repair of that file.
      this.#unchecked += lateRows;
    }
  }

  #comparison({ write, groups, tids }: CheckedSubmit, wanted: Outcome): Comparison {
    const { store, meta, options } = this.#vnode;
    const sent: SentGroup[] = [];
    for (const [i, whole] of groups.entries()) {
      let from = 0;
      for (const group of bySchema(whole)) {
        const own = tids[i]!.subarray(from, from + group.segments);
        sent.push(new SentGroup(group, own, meta.schema(group.schemaUid)!));
        from += group.segments;
      }
    }
    return {
      groups: sent,
      payloadBytes: write.length,
      store,
      policy: duplicatePolicyOf(options.update),
      wanted,
    };
  }

  #compare(submit: CheckedSubmit, wanted: Outcome): Resolution {
    const { write, mark } = submit;
    const resolution = resolveDuplicates(this.#comparison(submit, wanted));
    const { discarded } = resolution;
    this.#discarded += discarded;
    if (mark.rule === 'ignore' && discarded > 0) write.discarded = discarded;
    return resolution;
  }

  /**
   * A submit that has no rows left is still logged, because its acknowledgement proves that the
   * rows which it met have reached their quorum.
   */
  #rewrite(submit: CheckedSubmit, { rewritten }: Resolution): CheckedSubmit {
    if (rewritten === undefined) return submit;
    if (rewritten.mode === 'replace')
      requireRoomForTombstones(this.#vnode.store, this.#vnode.config.vgId);
    const { write } = submit;
    const mark = { ...submit.mark, mode: rewritten.mode, rule: undefined };
    const payload = markSubmit(rewritten.payload, mark);
    write.bytes = new Uint8Array(recordBytes(payload.length));
    write.bytes.set(payload, RECORD_HEADER_BYTES);
    write.at = 0;
    write.length = payload.length;
    return this.#submitOf(write, mark);
  }

  #submitOf(write: VnodeWrite, mark: SubmitMark): CheckedSubmit {
    const groups = readGroups(payloadOf(write));
    return { write, groups, tids: groups.map((one) => tidsOfGroup(this.#vnode.meta, one)), mark };
  }
}

function isUnreadable(error: unknown): boolean {
  return error instanceof CorruptionError || isSystemError(error);
}
