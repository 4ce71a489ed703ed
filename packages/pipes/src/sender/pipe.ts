/** A pipe with both its ends, for a run or for `check pipe`. */
import {
  MS_PER_DAY,
  assert,
  daysAhead,
  timeArithmetic,
  type Account,
  type PipeTarget,
} from '@tdnode/common';
import type { Outflow, TableCursor, TimeRange } from '@tdnode/contracts';
import { MAX_TIME, MIN_TIME } from '@tdnode/query';
import { parseStored, prefixOfPipe, printName } from '@tdnode/sql';
import { type SelectEnvironment, TableReader, inGroups, type Group } from '@tdnode/taosc';
import type { Conflict, Definition, TargetService, TargetStatus } from '../protocol/calls.ts';
import { pipeError } from '../protocol/pipe-error.ts';
import { Link } from './link.ts';
import { FIRST_TABLE } from './progress.ts';
import { scopeOf, type Scope } from './scope.ts';

/** The size of a write before compression, unless the rate is limited. */
const WRITE_BYTES = 2 * 1024 * 1024;
const WRITE_BYTES_MIN = 64 * 1024;
/** Under a rate limit, a write has about this many seconds' worth of bytes before compression. */
const WRITE_SECONDS = 4;
/** Rows that expire this soon are not compared, since the clusters' clocks differ. */
const EXPIRY_MARGIN_MS = 60_000;

const ALL_TIMES: TimeRange = { from: MIN_TIME, to: MAX_TIME };

/** What a pipe needs of its dnode. */
export interface PipeHost {
  readonly environment: SelectEnvironment;
  readonly targets: readonly PipeTarget[];
}

/** Some tables of one schema, in the order of `TableCursor`. */
export interface ListedTables {
  readonly schema: string;
  readonly names: readonly string[];
  /** The position after them. */
  readonly cursor: TableCursor;
  readonly remaining: number;
}

/** Its methods throw TaosError, and it must then be closed. */
export class Pipe {
  readonly db: string;
  readonly environment: SelectEnvironment;
  readonly source: TableReader;
  readonly target: TargetService;
  readonly supertable: string | undefined;
  readonly writeBytes: number;
  outflow: Outflow;
  /** These two are set by `connect`. */
  status!: TargetStatus;
  scope!: Scope;
  /** Called after each `refresh`, before anything in the new scope is sent. */
  onRefresh = async (): Promise<void> => {};
  readonly #link: Link;
  readonly #prefix: string;
  readonly withDeletes: boolean;
  readonly #targetDb: string;
  #run = 0;

  constructor(
    outflow: Outflow,
    { environment, targets }: PipeHost,
    account: Account,
    onSent = (_bytes: number): void => {},
  ) {
    const { definition, source } = (this.outflow = outflow);
    const statement = parseStored(definition);
    assert(statement.kind === 'createPipe', 'a pipe keeps the statement that created it');
    const { tag, targetDb: db = definition.db, rateKiB = 0 } = statement;
    const target = targets.find(({ name }) => name === statement.target);
    if (target === undefined)
      throw pipeError(
        'Unknown pipe target',
        `taos.cfg of this dnode has no pipeTarget ${statement.target}`,
      );
    const bytesPerSecond = rateKiB * 1024;
    const prefix = (this.#prefix = prefixOfPipe(statement));
    this.withDeletes = statement.withDeletes;
    this.#targetDb = db;
    this.supertable = statement.source.what === 'stable' ? statement.source.table.name : undefined;
    this.writeBytes = Math.min(
      WRITE_BYTES,
      Math.max(WRITE_BYTES_MIN, bytesPerSecond * WRITE_SECONDS || Infinity),
    );
    this.db = definition.db;
    this.environment = environment;
    // The target may keep rows for longer, and a longer `keep` here brings them back without an event.
    this.source = new TableReader(definition.db, { ...environment, readsExpired: true }, account);
    this.#link = new Link({
      target,
      db,
      sender: () => ({ id: source.id, pipe: definition.name, prefix, tag, run: this.#run }),
      bytesPerSecond,
      clock: environment.clock,
      signal: account,
      onSent,
    });
    this.target = this.#link.calls;
  }

  /** Reads the target's status, and checks that the two databases fit. Changes nothing. */
  async connect(): Promise<void> {
    const status = await this.target.status();
    if (status === undefined) {
      const { options } = this.outflow.source;
      const { precision, update, keep, future } = options;
      const ahead = future === undefined ? '' : ` future ${daysAhead(options)}`;
      throw pipeError(
        'No target database',
        `the target needs: create database ${printName(this.#targetDb)} precision '${precision}' update ${update} keep ${keep[2]}${ahead}`,
      );
    }
    this.status = status;
    await this.refresh();
  }

  /** Becomes the only connection of this pipe that may change the target. */
  async open(): Promise<void> {
    this.status = await this.target.open();
    this.#run = this.status.run;
  }

  /** Reads `outflow` again. The scope then applies to all tables that were read or listed before. */
  async refresh(): Promise<void> {
    const { name, uid, created: pipeCreated } = this.outflow.definition;
    const outflow = await this.environment.mnode.feed.outflow({ name });
    if (outflow.definition.uid !== uid)
      throw pipeError('Pipe does not exist', `pipe ${name} was dropped`);
    const { id, options } = outflow.source;
    for (const option of ['precision', 'update'] as const)
      if (options[option] !== this.status[option])
        throw pipeError(
          'Databases differ',
          `${this.source.name} was created with ${option} ${options[option]}, but the target's ${this.#targetDb} with ${this.status[option]}, and a pipe needs them to be equal`,
        );
    this.outflow = outflow;
    this.scope = scopeOf(
      {
        id,
        prefix: this.#prefix,
        supertable: this.supertable,
        pipeCreated,
        withDeletes: this.withDeletes,
      },
      this.status,
      outflow.upstream,
    );
    await this.onRefresh();
  }

  /** Lists the tables of one schema, or by default of all that the pipe copies. */
  async *list(schema = this.supertable, after = FIRST_TABLE): AsyncGenerator<ListedTables> {
    const { db, environment } = this;
    for (let cursor = after, remaining = 1; remaining > 0;) {
      const page = await environment.mnode.feed.listTables({ db, schema, after: cursor });
      await this.refresh();
      remaining = page.schemas.reduce((sum, { tables }) => sum + tables.length, page.remaining);
      for (const { name: listed, uid: schemaUid, tables } of page.schemas)
        for (const some of inGroups(tables)) {
          cursor = { schemaUid, uid: some.at(-1)!.uid };
          remaining -= some.length;
          yield { schema: listed, names: some.map(({ name }) => name), cursor, remaining };
        }
    }
  }

  /** Yields those of the tables and supertables that exist and are in scope. */
  async *groups(names: readonly string[]): AsyncGenerator<Group> {
    for await (const group of this.source.groups(names)) {
      const { name, isSupertable } = group.layout;
      if (this.scope.includes(name, isSupertable ? undefined : name))
        yield {
          ...group,
          tables: group.tables.filter((one) => this.scope.includes(name, one.name)),
        };
    }
  }

  /** Defines a group at the target, and returns the tables that can be written there. */
  async define(
    group: Group,
    mode: Definition['mode'],
  ): Promise<{ readonly ready: string[]; readonly conflicts: readonly Conflict[] }> {
    const { layout } = group;
    const tables = Array.from(await this.source.tags(group), ([name, tags]) => ({ name, tags }));
    const conflicts = await this.target.define({ layout, tables, mode });
    const refused = new Set(conflicts.map(({ name }) => name));
    const names = layout.isSupertable ? tables.map(({ name }) => name) : [layout.name];
    return {
      ready: names.filter((name) => !refused.has(name) && !refused.has(layout.name)),
      conflicts,
    };
  }

  /** The part of a range in which the target, or both ends, keep the rows of a schema. */
  kept(schema: string, by: 'target' | 'both', { from, to } = ALL_TIMES): TimeRange {
    const { options, keeps } = this.outflow.source;
    const ends =
      by === 'both' ? [this.status, { keepDays: options.keep[2], keeps }] : [this.status];
    const days = ends.map((end) =>
      Math.min(end.keepDays, end.keeps.find(({ name }) => name === schema)?.days ?? Infinity),
    );
    const oldestMs =
      this.environment.clock.now() - Math.min(...days) * MS_PER_DAY + EXPIRY_MARGIN_MS;
    return {
      from: Math.max(from, timeArithmetic(options.precision).fromMs(Math.ceil(oldestMs))),
      to,
    };
  }

  close(): Promise<void> {
    return this.#link.close();
  }
}
