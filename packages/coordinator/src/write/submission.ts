/**
 * Sends the rows of one statement or request to their vgroups, for every write protocol.
 *
 * A write is atomic per vgroup only, so an attempt can succeed in part. Sending accepted rows again
 * could undo a later update or delete, so a retry must leave out `storedTables`. Progress is kept
 * by table, not by vgroup: a table that was dropped and created again may now be in a vgroup that
 * has already accepted other rows.
 */
import {
  ErrorCode,
  TaosError,
  readMark,
  summarizeSubmit,
  withTagHashes,
  type SubmitSummary,
  type VgId,
} from '@tdnode/common';
import type { VnodeService, WriteResult } from '@tdnode/contracts';
import { failureOf, isStale, isUnstored } from './write-errors.ts';

/** A submit payload and its destination. */
export interface VgroupSubmit {
  readonly vgId: number;
  readonly payload: Uint8Array;
  /** If tables were found by their tags: the tag hash of each segment, for the vnode to check. */
  readonly tagHashes?: readonly number[] | undefined;
}

interface Failure {
  readonly vgId: number;
  readonly rows: number;
  readonly error: TaosError;
}

/** The attempts to write one statement or request, and what the failed ones have stored. */
export class Submission {
  readonly #vnodes: Pick<VnodeService, 'write'>;
  #storedTables: Set<number> | undefined;
  #storedRows = 0;
  /**
   * Set after an attempt that stored some rows, and failed for the others because the cached tables
   * were outdated. It has the tag hashes of the series that were not stored, and the error.
   */
  #remainder: { readonly tagHashes: Set<number>; readonly error: TaosError } | undefined;
  #discardedRows = 0;

  constructor(vnodes: Pick<VnodeService, 'write'>) {
    this.#vnodes = vnodes;
  }

  /** Uids of the tables whose rows a failed attempt has stored; undefined if there are none. */
  get storedTables(): ReadonlySet<number> | undefined {
    return this.#storedTables;
  }

  /** Rows that failed attempts have stored. */
  get storedRows(): number {
    return this.#storedRows;
  }

  /** Rows that vgroups have accepted, but discarded by the rule `ignore`. */
  get discardedRows(): number {
    return this.#discardedRows;
  }

  /** Notes a series that the writer has refused since the last attempt, so that a retry may lack it. */
  excuse(tagHash: number): void {
    this.#remainder?.tagHashes.delete(tagHash);
  }

  /**
   * Makes one attempt, and resolves with its error, if any, once all vgroups have responded. The
   * payloads may be overwritten as soon as the call returns.
   */
  send(parts: readonly VgroupSubmit[]): Promise<TaosError | undefined> {
    // The retry must contain every series that the last attempt did not store. If one is missing,
    // series have exchanged their tables since, and `storedTables` has left out the wrong rows. A
    // stored series that has merely got another table is sent again, as its client would send it.
    if (this.#remainder !== undefined && !haveAll(parts, this.#remainder.tagHashes))
      return Promise.reject(this.#remainder.error);
    const isAtomic = parts.length === 1 && this.#storedTables === undefined;
    return isAtomic ? failureOf(this.#write(parts[0]!)) : this.#sendAll(parts);
  }

  async #sendAll(parts: readonly VgroupSubmit[]): Promise<TaosError | undefined> {
    const summaries = parts.map(({ payload }) => summarizeSubmit(payload));
    const outcomes = await Promise.allSettled(parts.map((part) => this.#write(part)));
    if (outcomes.every(({ status }) => status === 'fulfilled')) return undefined;
    const failures: Failure[] = [];
    outcomes.forEach((outcome, i) => {
      const summary = summaries[i]!;
      if (outcome.status === 'fulfilled') this.#recordStored(summary);
      else if (outcome.reason instanceof TaosError)
        failures.push({ vgId: parts[i]!.vgId, rows: summary.rows, error: outcome.reason });
      else throw outcome.reason;
    });
    const error = this.#combine(failures);
    const tagHashes = tagHashesOf(parts.filter((_, i) => outcomes[i]!.status === 'rejected'));
    this.#remainder = isStale(error) && this.#storedRows > 0 ? { tagHashes, error } : undefined;
    return error;
  }

  #write({ vgId, payload, tagHashes }: VgroupSubmit): Promise<unknown> {
    const sent = tagHashes === undefined ? payload : withTagHashes(payload, tagHashes);
    const isCounted = readMark(payload).rule === 'ignore';
    const writing = this.#vnodes.write(vgId as VgId, 'submit', sent);
    return isCounted ? writing.then((result) => this.#recordDiscarded(result)) : writing;
  }

  #recordDiscarded({ discarded = 0 }: WriteResult): void {
    this.#discardedRows += discarded;
  }

  #recordStored({ rows, uids }: SubmitSummary): void {
    this.#storedRows += rows;
    this.#storedTables ??= new Set();
    for (const uid of uids) this.#storedTables.add(uid);
  }

  /**
   * Combines the vgroups' errors into one. Its code allows a retry only if every error proves that
   * nothing was stored; after any other error the rows may have been stored, and must not be sent
   * again.
   */
  #combine(failures: readonly Failure[]): TaosError {
    const { error } =
      failures.find((one) => !isUnstored(one.error)) ??
      failures.find((one) => one.error.code !== ErrorCode.TDB_TABLE_RECONFIGURE) ??
      failures[0]!;
    const total = failures.reduce((sum, { rows }) => sum + rows, this.#storedRows);
    const vgroups = failures.map(({ vgId }) => vgId).join(', ');
    const count = `${this.#storedRows - this.#discardedRows} of ${total} rows are stored; those for vgroup ${vgroups} are not`;
    return new TaosError(error.code, error.message, {
      detail: error.detail === undefined ? count : `${count}: ${error.detail}`,
      cause: error,
    });
  }
}

/** Identifies the series in the payloads, whichever tables they have. */
function tagHashesOf(parts: readonly VgroupSubmit[]): Set<number> {
  return new Set(parts.flatMap(({ tagHashes = [] }) => tagHashes));
}

function haveAll(parts: readonly VgroupSubmit[], wanted: ReadonlySet<number>): boolean {
  const present = tagHashesOf(parts);
  return [...wanted].every((hash) => present.has(hash));
}
