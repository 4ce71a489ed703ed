/**
 * Runs INSERT: parse, fetch or create the tables that the catalog cache does not know, parse again, write to
 * all vgroups at once.
 *
 * A statement is atomic in each vgroup, not across: when one fails, the error says how many rows are stored.
 * A vnode that does not know a table, or knows a newer schema, means that the cache is stale: the tables of
 * the statement are forgotten and it runs once more, with the same `now` and without the rows that are stored.
 */
import { ErrorCode, TaosError, type Clock, type TimeZone } from '@tdnode/common';
import type { MnodeService, Session, VnodeService } from '@tdnode/rpc';
import { InsertParser, type InsertContext } from '@tdnode/sql';
import type { CatalogCache } from './catalog-cache.ts';
import { isStale } from './refusals.ts';
import { Submission } from './submission.ts';
import { TableLoader } from './table-loader.ts';

/** What inserts need. */
export interface InsertEnvironment {
  readonly mnode: MnodeService;
  readonly vnodes: VnodeService;
  readonly cache: CatalogCache;
  readonly clock: Clock;
}

/** Who inserts; the zone is that of its time literals. */
export type InsertSession = Session & { readonly zone: TimeZone };

/** Parses of one statement: database, stable, child tables, and changes that cross it. */
const MAX_ROUNDS = 10;

/** Runs inserts: parse, look up what is missing, parse again, write to the vgroups. */
export class Inserter {
  readonly #environment: InsertEnvironment;
  readonly #parser: InsertParser;

  constructor(environment: InsertEnvironment) {
    this.#environment = environment;
    this.#parser = new InsertParser(environment.cache);
  }

  /** Runs the statement in `sql`; returns the number of affected rows; throws TaosError. `mayWrite`: see `InsertContext`. */
  async execute(
    sql: Uint8Array,
    session: InsertSession,
    mayWrite?: InsertContext['mayWrite'],
  ): Promise<number> {
    const { cache, clock, mnode, vnodes } = this.#environment;
    cache.shrink();
    const nowMs = clock.now();
    const submission = new Submission(vnodes);
    let loader: TableLoader | undefined;
    let isRetry = false;
    for (let round = 0; round < MAX_ROUNDS; round++) {
      const { storedTables, storedRows } = submission;
      const result = this.#parser.parse(sql, this.#context(session, nowMs, mayWrite, storedTables));
      let failure: TaosError | undefined;
      if (result.kind === 'needs') {
        loader ??= new TableLoader(mnode, cache, session);
        failure = await loader.meet(result.needs).then(() => undefined, asRefusal);
        if (failure === undefined) continue;
      } else {
        // The payloads are the parser's memory: all writes begin before anybody else can parse.
        failure = await submission.send(result.parts);
        if (failure === undefined) return storedRows + result.affectedRows;
      }
      if (isRetry || !isStale(failure)) throw failure;
      isRetry = true;
      cache.forgetting(() => this.#parser.parse(sql, this.#context(session, nowMs)));
    }
    throw new TaosError(ErrorCode.TSC_ACTION_IN_PROGRESS, undefined, {
      detail: 'tables of this statement keep changing; try again',
    });
  }

  #context(
    { db, zone }: InsertSession,
    nowMs: number,
    mayWrite?: InsertContext['mayWrite'],
    skippedTables?: InsertContext['skippedTables'],
  ): InsertContext {
    const database = db === undefined ? -1 : this.#environment.cache.databaseOrdinal(db);
    return { databaseName: db, database, zone, nowMs, mayWrite, skippedTables };
  }
}

function asRefusal(error: unknown): TaosError {
  if (error instanceof TaosError) return error;
  throw error;
}
