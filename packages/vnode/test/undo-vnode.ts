import { cellAt, diskAccountOf, silentLogger, type Cell } from '@tdnode/common';
import type { Change, UndoPage, UndoPosition, UndoRows } from '@tdnode/contracts';
import { readUndoRows } from '../src/undo/read-undo.ts';
import type { VnodeServices } from '../src/vnode.ts';
import { A, METERS, SoleVnode, type Row } from './sole-vnode.ts';

/** The free space below which the vnode saves no rows. */
export const RESERVE_BYTES = 1000;

/** A vnode whose deletes and updates go to its undo log. Jobs run only in `save` and in flushes. */
export class UndoVnode extends SoleVnode {
  readonly warnings: readonly string[];
  #steps = 0;

  constructor(services: Partial<VnodeServices> = {}) {
    const warnings: string[] = [];
    const logger = { ...silentLogger, warn: (_: string, text: string) => warnings.push(text) };
    super({ update: 1 }, { logger, ...services });
    diskAccountOf(this.fs, '/').setMinimum({ bytes: RESERVE_BYTES });
    this.warnings = warnings;
  }

  /** Gives each table the rows from 0 to `count - 1`, whose `v` is their `at`. */
  fill(count: number, uids = [A]): this {
    for (const uid of uids) {
      const rows = Array.from({ length: count }, (_, at) => ({ uid, at, v: at }));
      this.run(this.submitOf(undefined, rows));
    }
    return this;
  }

  deletion(uid: number, from: number, to: number): Change {
    const range = { from: this.start + from, to: this.start + to };
    return { kind: 'deleteRows', uid, isStable: uid === METERS, ...range };
  }

  delete(undoId: number, from: number, to = from, uid = A): void {
    this.change(this.deletion(uid, from, to), { kind: 'keepDeleted', undoId, rollups: [] });
  }

  /** A step of `update` or of `delete` by value, for rows that are as `fill` wrote them. */
  correct(undoId: number, mode: 'replace' | 'erase', rows: readonly Row[]): void {
    const read = rows.map(({ uid, at }) => ({ uid, at, v: at, note: null }));
    this.run(this.submitOf({ mode, sender: 5, number: ++this.#steps, undoId }, rows, read));
  }

  trim(nextId: number, keptIds: number[] = []): void {
    this.change({ kind: 'trimUndoLog', nextId, keptIds });
  }

  save(): void {
    this.vnode.undo.runSlice(Infinity);
  }

  undoFiles(): string[] {
    return this.fs.exists('/v/undo') ? this.fs.list('/v/undo').sort() : [];
  }

  page(undoId: number, position?: UndoPosition): UndoPage {
    return readUndoRows(this.vnode, this.fs, { undoId, position });
  }

  /** Runs the jobs, and reads a statement's pages. Undefined if it has no file. */
  pages(undoId: number): UndoRows[] | undefined {
    this.save();
    const pages: UndoRows[] = [];
    let page = this.page(undoId);
    for (; page.kind === 'rows'; page = this.page(undoId, page.next)) pages.push(page);
    return page.kind === 'end' ? pages : undefined;
  }

  /** The uid, `at` and values of each row in those pages. */
  saved(undoId: number): Cell[][] | undefined {
    return this.pages(undoId)?.flatMap(({ tables, batch }) => {
      const uids = tables.flatMap(({ uid, rows }) => Array.from({ length: rows }, () => uid));
      return uids.map((uid, row) => {
        const [time, ...values] = batch.columns.map((vector) => cellAt(vector, row));
        return [uid, Number(time) - this.start, ...values];
      });
    });
  }

  savedTimes(undoId: number): Cell[] | undefined {
    return this.saved(undoId)?.map(([, at]) => at!);
  }
}
