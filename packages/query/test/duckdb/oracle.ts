/** DuckDB as the source of expected results, and the refusals that need not match it. */
import { DuckDBInstance, DuckDBTimestampValue, type DuckDBConnection } from '@duckdb/node-api';
import type { Row } from './compare.ts';

/** What does not spill, and may thus be refused for lack of memory. */
const MUST_FIT = / over \(|median\(|string_agg|session\(|_window|\(distinct /;

export function openDuckDB(): Promise<DuckDBInstance> {
  return DuckDBInstance.create(':memory:', {
    threads: '1',
    autoinstall_known_extensions: 'false',
    autoload_known_extensions: 'false',
    enable_external_access: 'false',
  });
}

export async function connectTo(instance: DuckDBInstance): Promise<DuckDBConnection> {
  const duck = await instance.connect();
  // On so few rows, optimizing takes longer than it saves.
  await duck.run('pragma disable_optimizer');
  await duck.run('set order_by_non_integer_literal = true');
  return duck;
}

export async function duckRows(duck: DuckDBConnection, text: string): Promise<Row[]> {
  const rows = (await duck.runAndReadAll(text)).getRows();
  return rows.map((row) =>
    row.map((value) => {
      if (value instanceof DuckDBTimestampValue) return Number(value.micros / 1000n);
      return value === null || typeof value === 'string' ? value : Number(value);
    }),
  );
}

/** Whether the result is a refusal that this query may get on a dnode with little memory. */
export function mayLackMemory(query: string, result: Row[] | string): boolean {
  const isOutOfMemory =
    typeof result === 'string' && result.startsWith('refused: Query buffer limit');
  return isOutOfMemory && MUST_FIT.test(query);
}

/** The generator does not know which tables are joined to tags, and so leave a window's time open. */
export function isAmbiguous(result: Row[] | string): boolean {
  return typeof result === 'string' && result.includes('ambiguous time: the window could use');
}
