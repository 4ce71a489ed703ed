/** A sender that a test drives call by call, so that the target's rules need no running pipe. */
import { Account, SqlType, f64Vector } from '@tdnode/common';
import type { LocalDnode } from '@tdnode/testcluster';
import type { Layout, Sender } from '../src/protocol/calls.ts';
import { Link } from '../src/sender/link.ts';
import { T } from './meters.ts';

const column = (name: string, type: SqlType, colId: number) => ({ name, type, bytes: 8, colId });

/** The sender's supertable. */
export const M: Layout = {
  name: 'm',
  uid: 100,
  isSupertable: true,
  columns: [
    column('ts', SqlType.TIMESTAMP, 1),
    column('v', SqlType.DOUBLE, 2),
    column('w', SqlType.DOUBLE, 3),
  ],
  tags: [column('site', SqlType.BIGINT, 1), column('line', SqlType.BIGINT, 2)],
};

/** Its child tables. */
export const A = { name: 'a', uid: 101, tags: [1, 1] };
export const B = { name: 'b', uid: 102, tags: [2, 2] };

/** The clauses of a pipe with `tag plant 'n'`. */
export const TAGGED = { prefix: 'n_', tag: { name: 'plant', value: 'n' } };

/** Its calls go to one database of a target. */
export class FakePlant {
  sender: Sender;
  token: string;
  layout = M;
  readonly #target: LocalDnode;
  readonly #db: string;

  constructor(target: LocalDnode, db: string, token: string, sender: Partial<Sender> = {}) {
    this.#target = target;
    this.#db = db;
    this.token = token;
    const plain = { id: 1, pipe: 'p', prefix: '', tag: undefined, run: 0, update: 0 };
    this.sender = { ...plain, isMirror: false, ...sender };
  }

  /** Each call has its own link, since a link ends at its first failure. */
  async call(name: string, request?: unknown) {
    const { rest, clock } = this.#target;
    const account = new Account();
    const link = new Link({
      target: { name: 'centre', urls: [rest], token: this.token, ca: undefined },
      db: this.#db,
      sender: () => this.sender,
      bytesPerSecond: 0,
      clock,
      account,
      onSent: () => {},
    });
    try {
      return await link.calls[name](request);
    } finally {
      await link.close();
      account.close();
    }
  }

  async open(): Promise<this> {
    this.sender = { ...this.sender, run: (await this.call('open')).run };
    return this;
  }

  /** Returns the kind of each conflict. */
  async define(tables: object[], options = {}): Promise<string[]> {
    return kindsOf(
      await this.call('define', { layout: this.layout, tables, mode: 'fill', ...options }),
    );
  }

  /** Each row is its ms after `T`, `v` and `w`. */
  write({ name, uid }: typeof A, rows: (number | null)[][], mode?: string) {
    const columns = [T, 0, 0].map((base, i) =>
      f64Vector(Float64Array.from(rows, (row) => base + (row[i] ?? NaN))),
    );
    const tables = [{ name, uid, rows: rows.length }];
    const batch = { rows: rows.length, columns };
    return this.call('write', [{ layout: { ...this.layout, tags: [] }, tables, mode, batch }]);
  }

  /** Returns the kind of each conflict. */
  async remove(tables: (typeof A)[], part: object): Promise<string[]> {
    const [names, uids] = [tables.map(({ name }) => name), tables.map(({ uid }) => uid)];
    return kindsOf(await this.call('remove', { layout: this.layout, tables: names, uids, part }));
  }
}

function kindsOf(conflicts: { kind: string }[]): string[] {
  return conflicts.map(({ kind }) => kind);
}
