/** Polls `show vgroups` while tables are created, to show how they are placed. */
import type { Terminal } from '../report/terminal.ts';
import type { Transport } from './transport.ts';

const EVERY_MS = 200;

/** Runs `work` and prints a line whenever a vgroup has grown. */
export async function watchVgroups<T>(
  db: string,
  { transport, terminal }: { readonly transport: Transport; readonly terminal: Terminal },
  work: () => Promise<T>,
): Promise<T> {
  const started = performance.now();
  let last = '';
  let polling: Promise<void> | undefined;
  const poll = async (): Promise<void> => {
    const now = await vgroupLine(db, transport);
    if (now === last) return;
    last = now;
    const seconds = ((performance.now() - started) / 1000).toFixed(1).padStart(7);
    terminal.line(`${seconds} s  ${now}`);
  };
  const timer = setInterval(() => {
    polling ??= poll()
      .catch(() => undefined) // the next poll retries
      .finally(() => (polling = undefined));
  }, EVERY_MS);
  try {
    return await work();
  } finally {
    clearInterval(timer);
    await polling;
    await poll();
  }
}

/** Returns a line such as `1200 tables in 2 vgroups: vgId 2: 1000, vgId 3: 200`. */
export async function vgroupLine(db: string, transport: Transport): Promise<string> {
  const { columns, rows } = await transport.query('show vgroups', { dnodeIndex: 0, db });
  const idAt = columns.findIndex(({ name }) => name.toLowerCase() === 'vgid');
  const tablesAt = columns.findIndex(({ name }) => name.toLowerCase() === 'tables');
  const vgroups = rows.map((row) => ({ id: Number(row[idAt]), tables: Number(row[tablesAt]) }));
  vgroups.sort((a, b) => a.id - b.id);
  const total = vgroups.reduce((sum, { tables }) => sum + tables, 0);
  const each = vgroups.map(({ id, tables }) => `vgId ${id}: ${tables}`).join(', ');
  return `${total} tables in ${vgroups.length} vgroups: ${each}`;
}
