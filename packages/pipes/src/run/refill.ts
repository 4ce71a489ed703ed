/** `repair pipe … from target`: stores the target's tables and rows here, as a target stores a sender's. */
import { inGroups, type DataService } from '@tdnode/coordinator';
import type { Conflict, Layout } from '../protocol/calls.ts';
import type { Difference } from '../sender/differences.ts';
import { listTarget, readTarget } from '../sender/target-tables.ts';
import { Copies } from '../target/copies.ts';
import { define } from '../target/define.ts';
import { write } from '../target/write.ts';
import type { RunState } from './run-state.ts';

/** What it writes carries the target's id, so the pipe does not send it back. */
export class Refill {
  readonly #state: RunState;
  readonly #data: Pick<DataService, 'openTables' | 'writeRows'>;

  constructor(state: RunState, data: Pick<DataService, 'openTables' | 'writeRows'>) {
    this.#state = state;
    this.#data = data;
  }

  /** Creates the tables, columns and tags that the source lacks, and sets the target's tag values. */
  async fetchTables(): Promise<void> {
    const { pipe } = this.#state;
    const copies = await this.#open();
    for await (const listed of listTarget(pipe))
      // A supertable without tables is defined too.
      for (const some of listed.tables.length === 0 ? [[]] : inGroups(listed.tables)) {
        const described = await pipe.target.describe({ layout: listed.layout, tables: some });
        if (described === undefined || (some.length > 0 && described.tables.length === 0)) continue; // dropped meanwhile
        const layout = byName(described.layout);
        const tables = layout.isSupertable
          ? described.tables.map(({ name, tags }) => ({ name, tags }))
          : [];
        this.#report(await define(copies, { layout, tables, mode: 'overwrite' }));
        await this.#state.checkpoint();
      }
  }

  /** Fetches the spans in which the target has more rows, or other values. */
  async fetchRows(layout: Layout, differences: readonly Difference[]): Promise<void> {
    const { pipe, run } = this.#state;
    const spans = differences.flatMap(({ span, changed, extra }) =>
      changed !== undefined || extra > 0 ? span : [],
    );
    const target = {
      copies: await this.#open(),
      writer: this.#data,
      options: pipe.outflow.source.options,
    };
    for await (const block of readTarget(pipe, layout, spans)) {
      const { conflicts, rows, rejected, reason } = await write(target, [
        { ...block, layout: byName(block.layout), mode: 'replace' },
      ]);
      run.count({ rows });
      this.#report(rejected > 0 ? [{ name: layout.name, reason }] : conflicts);
      await this.#state.checkpoint();
    }
  }

  async #open(): Promise<Copies> {
    const { db, outflow, source, status } = this.#state.pipe;
    const { name, user } = outflow.definition;
    const tables = await this.#data.openTables(db, { user, account: source.account });
    const sender = { id: status.id, pipe: name, prefix: '', tag: undefined, run: 0 };
    // The tables stay the source's own.
    return new Copies(tables, source, sender, { hasOwners: false });
  }

  /** The other tables go on, and the check after the repair shows what is left. */
  #report([first]: readonly Conflict[]): void {
    if (first !== undefined)
      this.#state.run.noteError(`${first.name} could not be refilled: ${first.reason}`);
  }
}

function byName({ name, isSupertable, columns, tags }: Layout): Layout {
  return { name, isSupertable, columns, tags };
}
