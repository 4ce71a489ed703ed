import { ErrorCode, TaosError, limitedLogin, type NeededRight } from '@tdnode/common';
import type { AdminResult, Change, Session, TableMeta, UndoEffect } from '@tdnode/contracts';
import { defaultMnodeConfig } from '../config.ts';
import type { Mnode } from '../mnode.ts';
import { ClusterHarness, oneTableEach } from './cluster-harness.ts';
import type { FakeDnode } from './fake-cluster.ts';
import { responseOf, rootSession } from './harness.ts';

/** The login of the token `k` of the user `u`. */
export const TOKEN = limitedLogin('u', 'k');
/** The tables of database `d`. The digit in the name of a child table is its tag `site`. */
export const TABLES = ['s', 'a1', 'b1', 'c2', 'other', 'o1', 'plain'];
/** For how long a change can be undone. */
export const GRACE_MS = 60_000;
/** The effect of a `delete`. */
export const DELETED = { kind: 'rows', verb: 'delete', rows: 5, isInEachVgroup: true } as const;

const SETUP = [
  'create database d',
  'create table s (ts timestamp, v int, w int) tags (site int, floor int)',
  'create table a1 using s tags (1, 10)',
  'create table b1 using s tags (1, 20)',
  'create table c2 using s tags (2, 10)',
  'create table other (ts timestamp, v int, w int) tags (site int, floor int)',
  'create table o1 using other tags (1, 10)',
  'create table plain (ts timestamp, v int, w int)',
  'create view vw as select ts from plain',
  'create database e',
  'create table e.plain (ts timestamp, v int)',
  "create user u pass 'x'",
  'revoke all on *.* from u',
];

/** A session in database `d`. */
export function sessionOf(user: string): Session {
  return { ...rootSession, user, db: 'd' };
}

/** The result of a request, or `refused` for a lack of rights, or `missing` for an unknown table. */
export async function outcomeOf<T>(request: Promise<T>): Promise<T | 'refused' | 'missing'> {
  try {
    return await request;
  } catch (error) {
    const code = error instanceof TaosError ? error.code : undefined;
    if (code === ErrorCode.MND_NO_RIGHTS) return 'refused';
    if (code === ErrorCode.MND_INVALID_TABLE_NAME) return 'missing';
    throw error;
  }
}

/**
 * An mnode on fake vnodes, for the tests of rights and of undo. It has `TABLES` in the vgroups 2 and
 * 3, the view `vw`, the table `e.plain`, and the user `u`.
 */
export class SampleCatalog {
  readonly harness: ClusterHarness;

  /** `u` has only the `grants`, which are written like `read on d.s; write on d.a1`. */
  static async open(grants = '', dropGraceMs = GRACE_MS): Promise<SampleCatalog> {
    const placement = { ...oneTableEach.placement, maxVgroupsPerDb: 2 };
    const cluster = { ...defaultMnodeConfig.cluster, balance: 0 };
    const harness = await ClusterHarness.open(1, { placement, cluster, dropGraceMs });
    await harness.run(1);
    const catalog = new SampleCatalog(harness);
    await catalog.run(...SETUP);
    for (const grant of grants.split('; ').filter(Boolean))
      await catalog.run(`grant ${grant} to u`);
    await harness.run(1);
    return catalog;
  }

  private constructor(harness: ClusterHarness) {
    this.harness = harness;
  }

  get mnode(): Mnode {
    return this.harness.mnode;
  }

  /** Adds a second dnode, which takes over vgroup 3 with the table `b1`. */
  async addDnode(): Promise<FakeDnode> {
    const { harness } = this;
    const second = await harness.join('h2:6030');
    await this.run("alter dnode 1 balance 'vnode:3-dnode:2'");
    await harness.run(10);
    return second;
  }

  /** Runs statements as root. */
  async run(...statements: string[]): Promise<void> {
    for (const sql of statements) await this.execute(sql);
  }

  execute(sql: string, user = 'root'): Promise<AdminResult> {
    return this.mnode.execute(sql, sessionOf(user));
  }

  /** Runs a statement as `u`. */
  attempt(sql: string, settings: Partial<Session> = {}): Promise<string> {
    const running = this.mnode.execute(sql, { ...sessionOf('u'), ...settings });
    return outcomeOf(running.then(() => 'done'));
  }

  /** One column of a statement's result. */
  async column(sql: string, name: string, user = 'root'): Promise<unknown[]> {
    const { head, data, desc } = await responseOf(this.mnode, sql, sessionOf(user));
    if (head?.includes(name) !== true) throw new Error(`${sql}: ${desc ?? `no column ${name}`}`);
    return data!.map((row) => row[head.indexOf(name)]);
  }

  async table(name: string): Promise<TableMeta> {
    return (await this.mnode.tables('d', [name]))[0]!;
  }

  /** Those of `TABLES` that a lookup finds, as in `s? a1`. A `?` marks a supertable with a condition. */
  async usable(rights: readonly NeededRight[], logins = ['u']): Promise<string> {
    const names: string[] = [];
    for (const name of TABLES) {
      const found = await outcomeOf(this.mnode.lookUp('d', [name], { logins, rights }));
      const table = typeof found === 'string' ? undefined : found?.tables[0];
      if (table === undefined) continue;
      names.push(table.kind === 'stable' && table.permitted !== undefined ? `${name}?` : name);
    }
    return names.join(' ');
  }

  /** Lists a change of a table in vgroup 2, as a coordinator does. Returns its id, or throws the refusal. */
  async begin(effect: UndoEffect = DELETED, name = 'a1', sql = 'a statement'): Promise<number> {
    const { uid, schemaUid } = await this.table(name);
    const change = { table: { uid, name }, schemaUid, user: 'root', sql, vgIds: [2], effect };
    const result = await this.mnode.feed.beginUndoable({ db: 'd', ...change });
    if (result.kind === 'refused') throw new Error(result.reason);
    return result.id;
  }

  /** The ids of the changes that can be undone, ascending. */
  async changeIds(): Promise<number[]> {
    const ids = await this.column('show dropped', 'id');
    return ids
      .filter((id) => id !== null)
      .map(Number)
      .sort((a, b) => a - b);
  }

  /** Runs a statement that can be undone, and returns its id. */
  async change(sql: string): Promise<number> {
    await this.run(sql);
    return (await this.changeIds()).at(-1)!;
  }

  /** The changes that a vgroup receives during `work`. */
  async sentTo(vgId: number, work: () => Promise<unknown>): Promise<Change[]> {
    const { log } = this.harness.cluster.vnodes;
    const start = log.length;
    await work();
    const own = log.slice(start).filter((entry) => entry.vgId === vgId);
    return own.map(({ change }) => change).filter(({ kind }) => kind !== 'sequence');
  }
}
