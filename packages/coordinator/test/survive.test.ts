/**
 * Statements that crash or hang the recorded server (`conformance/must-survive.jsonl`). Any
 * well-formed result or error passes, provided that the server stays up. Each runs on the tables of
 * its area.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { startDnode } from '@tdnode/testcluster';
import { expect, test } from 'vitest';
import { readAreas, replay } from './corpus.ts';

const file = path.resolve(
  path.dirname(fileURLToPath(import.meta.url)),
  '../../../conformance/must-survive.jsonl',
);
const lines = readFileSync(file, 'utf8')
  .split('\n')
  .filter((line) => line !== '')
  .map((line) => JSON.parse(line) as { readonly area: string; readonly sql: string });

const dnode = await startDnode();
const areas = readAreas();

for (const name of new Set(lines.map((line) => line.area))) {
  test(`${name}: the server responds and stays up`, async () => {
    const area = areas.get(name)!;
    const isDrop = area.statements.map(({ sql }) => /^\s*drop database (?!if)/i.test(sql ?? ''));
    const end = isDrop.lastIndexOf(true);
    await replay(dnode, {
      ...area,
      statements: area.statements.slice(0, end < 0 ? undefined : end),
    });
    for (const { sql } of lines.filter((line) => line.area === name)) {
      const answer = await dnode.sql(sql);
      expect(['succ', 'error'], sql).toContain(answer.status);
      expect((await dnode.sql('select server_status()')).data).toEqual([[1]]);
    }
  });
}
