/** `check pipe`: compares the schemas, tags and rows of both ends, and changes nothing. */
import { setTimeout as sleep } from 'node:timers/promises';
import { SqlType, type Account } from '@tdnode/common';
import {
  startOffsets,
  tabulate,
  type SqlResult,
  type TabulatedColumn,
  type Group,
} from '@tdnode/taosc';
import { digestSpans } from '../local/digest.ts';
import { differencesOf, type Difference } from './differences.ts';
import { pagesOf, type Page } from './pages.ts';
import { Pipe, type PipeHost } from './pipe.ts';
import { behind, decodeProgress } from './progress.ts';

const POLL_MS = 250;
/** The check stops waiting for a pipe whose progress has not changed for this long. */
const STALLED_MS = 20_000;
/** A running pipe notices a supertable without tables within this time. */
const EMPTY_SUPERTABLE_MS = 2500;

/** From best to worst. */
const VERDICTS = ['equal', 'superset', 'changing', 'differs'] as const;
type Verdict = (typeof VERDICTS)[number];

/** The outcome for a supertable or normal table. */
interface Tally {
  readonly name: string;
  /** Ms since 1970. */
  readonly position: number;
  verdict: Verdict;
  /** The first finding with that verdict. */
  detail: string;
  tables: number;
  /** The tables that the pipe leaves out, since their names are those of its target's. */
  skipped: number;
  rows: number;
  missing: number;
  extra: number;
}

const COLUMNS: readonly TabulatedColumn<Tally>[] = [
  { name: 'name', type: SqlType.BINARY, bytes: 193, cell: ({ name }) => name },
  {
    name: 'status',
    type: SqlType.BINARY,
    bytes: 8,
    cell: ({ verdict, tables, skipped }) => (tables === 0 && skipped > 0 ? 'skipped' : verdict),
  },
  { name: 'written_before', type: SqlType.TIMESTAMP, bytes: 8, cell: ({ position }) => position },
  { name: 'tables', type: SqlType.INT, bytes: 4, cell: ({ tables }) => tables },
  { name: 'skipped_tables', type: SqlType.INT, bytes: 4, cell: ({ skipped }) => skipped },
  { name: 'rows', type: SqlType.BIGINT, bytes: 8, cell: ({ rows }) => rows },
  { name: 'missing_rows', type: SqlType.BIGINT, bytes: 8, cell: ({ missing }) => missing },
  { name: 'extra_rows', type: SqlType.BIGINT, bytes: 8, cell: ({ extra }) => extra },
  { name: 'detail', type: SqlType.BINARY, bytes: 1024, cell: ({ detail }) => detail },
];

/** Returns a row per supertable and normal table. Throws TaosError if either end cannot be read. */
export async function checkPipe(
  name: string,
  host: PipeHost,
  account: Account,
): Promise<SqlResult> {
  const pipe = new Pipe(await host.environment.mnode.feed.outflow({ name }), host, account);
  try {
    await pipe.connect();
    return tabulate(COLUMNS, await new Check(pipe).run());
  } finally {
    await pipe.close();
  }
}

/** Writes may go on. A difference counts only if it is still there once the pipe has caught up. */
class Check {
  readonly #pipe: Pipe;
  readonly #position: number;
  readonly #tallies = new Map<string, Tally>();
  #isStalled = false;

  constructor(pipe: Pipe) {
    this.#pipe = pipe;
    this.#position = pipe.environment.clock.now();
  }

  async run(): Promise<Tally[]> {
    const pipe = this.#pipe;
    const empty = pipe.outflow.emptySupertables.map(({ name }) => name);
    await this.#awaitPipe();
    for await (const { schema, names } of pipe.list()) {
      for (const name of names)
        if (!pipe.scope.includes(schema, name)) this.#tallyOf(schema).skipped++;
      for await (const group of pipe.groups(names)) await this.#checkGroup(group);
    }
    if (empty.length > 0 && !this.#isStalled) await sleep(EMPTY_SUPERTABLE_MS);
    for await (const group of pipe.groups(empty)) await this.#checkGroup(group);
    return [...this.#tallies.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  async #checkGroup(group: Group): Promise<void> {
    const pipe = this.#pipe;
    const { name } = group.layout;
    const tally = this.#tallyOf(name);
    let { conflicts } = await pipe.define(group, 'check');
    if (conflicts.length > 0) {
      await this.#awaitPipe();
      ({ conflicts } = await pipe.define(group, 'check'));
    }
    for (const conflict of conflicts)
      record(tally, 'differs', `${conflict.name}: ${conflict.reason}`);
    tally.tables += group.tables.length;
    const names = group.tables.map((table) => table.name);
    for await (const page of pagesOf(pipe, names, pipe.kept(name, 'both')))
      await this.#checkPage(page, tally);
  }

  async #checkPage(page: Page, tally: Tally): Promise<void> {
    const { target, source } = this.#pipe;
    const pageOf = (some: readonly Difference[]): Page => ({
      ...page,
      spans: some.map(({ span }) => span),
    });
    for (const { batch } of page.spans) tally.rows += batch.rows;
    let found = await differencesOf(page, target.digest);
    if (
      tally.verdict !== 'differs' &&
      found.some(({ missing, isChanged }) => missing.length > 0 || isChanged)
    ) {
      await this.#awaitPipe();
      found = await differencesOf(pageOf(found), target.digest);
    }
    // What has changed here since the page was read lies after the position.
    const since = await differencesOf(pageOf(found), ({ layout, spans }) =>
      digestSpans(source, layout, spans),
    );
    for (const difference of found)
      judge(
        tally,
        difference,
        since.find(({ span }) => span === difference.span),
      );
  }

  /** Waits until the pipe has sent all that was written and deleted so far, unless it is not running. */
  async #awaitPipe(): Promise<void> {
    const pipe = this.#pipe;
    const { db, environment } = pipe;
    const { mnode, vnodes, clock } = environment;
    if (this.#isStalled) return;
    await pipe.refresh();
    const { lastRemoval } = pipe.outflow;
    const goal = await startOffsets(vnodes, await mnode.feed.layout({ db }), 'latest');
    for (let seen = '', seenAt = 0; !this.#isStalled; await sleep(POLL_MS)) {
      await pipe.connect();
      const { definition, removals } = pipe.outflow;
      const progress = decodeProgress(definition, pipe.status.progress);
      const lagging = behind(progress?.offsets ?? [], goal);
      const { vgroups } = await mnode.feed.layout({ db });
      const waitsFor = [
        progress === undefined ? 'start' : progress.cursor,
        ...vgroups.map(({ vgId }) => lagging.get(vgId)),
        removals.find(({ version }) => version <= lastRemoval)?.id,
      ];
      if (waitsFor.every((one) => one === undefined)) return;
      if (JSON.stringify(waitsFor) !== seen)
        [seen, seenAt] = [JSON.stringify(waitsFor), clock.monotonic()];
      this.#isStalled = definition.isPaused || clock.monotonic() - seenAt > STALLED_MS;
    }
  }

  #tallyOf(name: string): Tally {
    const counts = { tables: 0, skipped: 0, rows: 0, missing: 0, extra: 0 };
    if (!this.#tallies.has(name))
      this.#tallies.set(name, {
        name,
        position: this.#position,
        verdict: 'equal',
        detail: '',
        ...counts,
      });
    return this.#tallies.get(name)!;
  }
}

/** Counts how the target differs from a span, as far as the source's own later changes do not explain it. */
function judge(tally: Tally, target: Difference, own: Difference | undefined): void {
  const { table } = target.span;
  const deleted = new Set(own?.missing);
  const missing = target.missing.filter((row) => !deleted.has(row)).length;
  const extra = Math.max(0, target.extra - (own?.extra ?? 0));
  tally.missing += missing;
  tally.extra += extra;
  if (missing > 0) record(tally, 'differs', `${table}: the target lacks rows`);
  if (extra > 0) record(tally, 'superset', `${table}: the target has more rows`);
  if (target.isChanged && own?.isChanged === true)
    record(tally, 'changing', `${table}: rows were overwritten during the check`);
  else if (target.isChanged) record(tally, 'differs', `${table}: rows have other values`);
}

function record(tally: Tally, verdict: Verdict, detail: string): void {
  if (VERDICTS.indexOf(verdict) > VERDICTS.indexOf(tally.verdict))
    Object.assign(tally, { verdict, detail });
}
