/**
 * The conformance corpus against one dnode: every statement except those whose recorded result
 * is wrong (`conformance/disputed.json`). It is repeated with data in files and over many vnodes.
 */
import { startDnode, type LocalDnode } from '@tdnode/testcluster';
import { RECORDED_SETTINGS, sql, isFull } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { readAreas, readDisputed, replay } from './corpus.ts';

/** Their results name or count vgroups, so they depend on the placement settings. */
const PLACEMENT_DEPENDENT = new Set([
  'show-0009',
  'show-0010',
  'show-0013',
  'show-0014',
  'show-0015',
]);

const areas = readAreas();
const defaultAreas = [...areas.values()].filter((area) => area.group === 'default');
const disputed = readDisputed();

/** Returns the unexpected failures. */
function wrong(failed: Map<string, string>, excepted: ReadonlySet<string> = new Set()): string[] {
  return [...failed]
    .filter(([id]) => !disputed.has(id) && !excepted.has(id))
    .map(([id, why]) => `${id}: ${why}`);
}

test('every statement returns the recorded result', async () => {
  const dnode = await startDnode(RECORDED_SETTINGS);
  const failures: string[] = [];
  const needless: string[] = [];
  for (const area of defaultAreas) {
    const { passed, failed } = await replay(dnode, area);
    failures.push(...wrong(failed));
    needless.push(...[...passed].filter((id) => disputed.has(id)));
  }
  expect(failures.join('\n')).toBe('');
  expect(needless, 'passes: strike it from conformance/disputed.json').toEqual([]);
});

for (const area of areas.values()) {
  if (area.group === 'default') continue;
  test(`${area.name} with its own settings`, async () => {
    const dnode = await startDnode({ ...RECORDED_SETTINGS, ...area.config });
    const { failed } = await replay(dnode, area);
    expect(wrong(failed).join('\n')).toBe('');
  });
}

async function flush(dnode: LocalDnode): Promise<void> {
  for (const [name] of await sql(dnode, 'show databases'))
    await sql(dnode, `flush database \`${String(name)}\``);
}

async function restart(dnode: LocalDnode): Promise<void> {
  await dnode.stop();
  await dnode.startServing();
}

const MANY_VNODES = { minTablesPerVnode: 4, tableIncStepPerVnode: 4, maxVgroupsPerDb: 8 };

test.each([
  { name: 'over many vnodes, with flushes', settings: MANY_VNODES, options: { persist: flush } },
  ...(isFull
    ? [
        { name: 'over many vnodes', settings: MANY_VNODES, options: {} },
        { name: 'with restarts', settings: {}, options: { persist: restart } },
      ]
    : []),
])('results are the same $name', async ({ settings, options }) => {
  const dnode = await startDnode({ ...RECORDED_SETTINGS, ...settings });
  const failures: string[] = [];
  for (const area of defaultAreas) {
    const { failed } = await replay(dnode, area, options);
    failures.push(...wrong(failed, settings === MANY_VNODES ? PLACEMENT_DEPENDENT : undefined));
  }
  expect(failures.join('\n')).toBe('');
});
