/**
 * Replays areas of the conformance corpus against a running server. Statements whose recorded
 * result is wrong are listed, with the reason, in `conformance/disputed.json`.
 */
import { readFileSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { pause, type ServerClient } from '@tdnode/testkit';

const folder = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '../../../conformance');

export interface CorpusStatement {
  readonly id: string;
  readonly sql?: string;
  readonly expect: { readonly status: string; readonly desc?: string } | null;
  readonly bug?: string;
  readonly pause?: number;
}

interface CorpusHeader {
  readonly area: string;
  readonly config: Record<string, number>;
  readonly config_group: string;
}

interface Checker {
  readJsonl(file: string): unknown[];
  sendRetry(
    base: string,
    statement: CorpusStatement,
    auth: object,
    timeoutMs: number,
  ): Promise<unknown>;
  compare(statement: CorpusStatement, got: unknown): { ok: boolean; why?: string; desc?: boolean };
}

const checker = (await import(path.join(folder, 'lib.mjs'))) as Checker;

export interface Area {
  readonly name: string;
  readonly config: Record<string, number>;
  readonly group: string;
  readonly statements: readonly CorpusStatement[];
}

/** Reads all areas of the corpus, keyed by name. */
export function readAreas(): Map<string, Area> {
  const areas = new Map<string, Area>();
  for (const file of readdirSync(path.join(folder, 'corpus')).sort()) {
    const [head, ...statements] = checker.readJsonl(path.join(folder, 'corpus', file));
    const { area, config, config_group: group } = head as CorpusHeader;
    areas.set(area, { name: area, config, group, statements: statements as CorpusStatement[] });
  }
  return areas;
}

/** Reads the disputed statements: a map from id to the reason why the recorded result is wrong. */
export function readDisputed(): Map<string, string> {
  const text = readFileSync(path.join(folder, 'disputed.json'), 'utf8');
  return new Map(Object.entries(JSON.parse(text) as Record<string, string>));
}

/**
 * Prefix of the reason for a statement that TDengine rejects but TDnode supports. Such statements
 * are not sent.
 */
const FEATURE = 'feature: ';

export interface AreaResult {
  readonly passed: Set<string>;
  readonly failed: Map<string, string>;
}

/** Counts the rows after `now`, one of which lies a second ahead, so its result depends on the speed of the machine. */
const TIME_DEPENDENT = 'insert-time-0082';
const PERSIST_EVERY = 40;

export interface ReplayOptions<Server> {
  /** Runs after every `PERSIST_EVERY` statements, so that results come from files. */
  readonly persist?: (server: Server) => Promise<void>;
  /**
   * Other dnodes of the cluster. Statements go round-robin to `server` and these; `use` goes to all.
   */
  readonly others?: readonly Server[];
}

/**
 * Replays one area. Statements that hit a known bug of the recorded server are sent but not
 * counted.
 */
export async function replay<Server extends ServerClient>(
  server: Server,
  area: Area,
  options: ReplayOptions<Server> = {},
): Promise<AreaResult> {
  const passed = new Set<string>();
  const failed = new Map<string, string>();
  const auth = { user: 'root', password: 'taosdata' };
  let lastUse: string | undefined;
  let sent = 0;
  let turn = 0;
  const dnodes = [server, ...(options.others ?? [])];
  const disputed = readDisputed();
  for (const statement of area.statements) {
    if (disputed.get(statement.id)?.startsWith(FEATURE) === true) continue;
    if (options.persist !== undefined && ++sent % PERSIST_EVERY === 0) {
      await options.persist(server);
      if (lastUse !== undefined) await server.sql(lastUse);
    }
    if (statement.pause !== undefined) await pause(statement.pause);
    const target = dnodes[turn++ % dnodes.length]!;
    const got = await checker.sendRetry(target.rest, statement, auth, 60_000);
    if (statement.sql !== undefined && /^\s*use\s/i.test(statement.sql)) {
      lastUse = statement.sql;
      for (const dnode of dnodes)
        if (dnode !== target) await checker.sendRetry(dnode.rest, statement, auth, 60_000);
    }
    if (statement.bug !== undefined || statement.id === TIME_DEPENDENT) continue;
    const verdict = checker.compare(statement, got);
    if (verdict.ok) passed.add(statement.id);
    else failed.set(statement.id, `${statement.sql ?? '(bytes)'}\n    ${verdict.why ?? ''}`);
  }
  return { passed, failed };
}
