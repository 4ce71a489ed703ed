import { timeZone, type SqlDialect, type TimeZone } from '@tdnode/common';
import type { Session, SqlCaller, UserMeta } from '@tdnode/contracts';
import type { Client } from './running-work.ts';
import type { DialectRequest, RequestContext } from '../sql-service.ts';
import { CurrentDatabases } from './current-databases.ts';
import type { CoordinatorOptions } from '../coordinator-options.ts';

/** A session whose time zone has been looked up. */
export type ZonedSession = Session & { readonly zone: TimeZone };

type SessionOptions = Pick<
  CoordinatorOptions,
  'mnode' | 'clock' | 'zone' | 'dialect' | 'use' | 'followsLatestUse'
>;

const NO_DATABASES: readonly string[] = [];

/** Decides the database, dialect and time zone in which a request runs. */
export class Sessions {
  readonly #options: SessionOptions;
  readonly #currentDatabases: CurrentDatabases;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#currentDatabases = options.use ?? new CurrentDatabases(options.clock);
  }

  open(context: RequestContext, dialect: SqlDialect): ZonedSession {
    const zone = context.timezone === undefined ? this.#options.zone() : timeZone(context.timezone);
    return {
      user: context.user,
      db: context.pathDb ?? this.chosenDatabases(context)[0],
      timezone: context.timezone ?? zone.name,
      zone,
      dialect,
      missingHistory: context.missingHistory,
    };
  }

  /** Whether the request's tables must pass `refuseAmbiguousTables`. */
  mayBeAmbiguous(context: RequestContext): boolean {
    return this.chosenDatabases(context).length > 1 && this.#options.followsLatestUse?.() !== true;
  }

  /** The databases that an earlier `use` may have selected for this request, the latest first. */
  chosenDatabases(context: RequestContext): readonly string[] {
    const { pathDb, connection, isStateless } = context;
    const followsUse = pathDb === undefined && connection === undefined && isStateless !== true;
    return followsUse ? this.#currentDatabases.get(context, context.socket) : NO_DATABASES;
  }

  async dialectOf(request: DialectRequest): Promise<SqlDialect> {
    const { user, dialect } = request;
    return dialect ?? this.defaultDialect(await this.#options.mnode.user(user), request);
  }

  /** The dialect of a request that names none. */
  defaultDialect({ dialect }: UserMeta, { isDriver = false }: DialectRequest): SqlDialect {
    return dialect ?? this.#options.dialect(isDriver);
  }

  /** Selects the database for the client's later requests. */
  async use(db: string, context: RequestContext): Promise<void> {
    const { user, password, clientAddress, socket, isStateless } = context;
    if (isStateless === true) return;
    await this.#currentDatabases.set({ user, password, clientAddress, db }, socket);
  }

  /**
   * The database that a URL (`/rest/sql/{db}`) names. A name with capital letters is used as written
   * if that database exists (schemaless writes and backquotes can create one), and is otherwise
   * lower-cased, as in TDengine 2.1.2.
   */
  async databaseNamed(db: string): Promise<string> {
    return (await this.#options.mnode.database(db)) === undefined ? db.toLowerCase() : db;
  }
}

/** A spread alone would lose the properties that an HTTP request computes on demand. */
export function contextWith<const Changes extends Partial<RequestContext>>(
  context: RequestContext,
  changes: Changes,
): RequestContext & Changes {
  const { signal, timeoutSeconds, clientAddress, socket } = context;
  return { ...context, signal, timeoutSeconds, clientAddress, socket, ...changes };
}

/** The caller, as `show connections` lists it. */
export function clientOf({ user, clientAddress, connection }: SqlCaller): Client {
  const { token, program, pid } = connection ?? {};
  return { user, address: clientAddress, token, program, pid };
}
