import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { surveyFolders } from './survey.ts';

/** Surveys one file of 10 bytes that has all these names, while vnode 2 is open. */
function survey(...names: string[]) {
  const fs = new MemoryFileSystem();
  const paths = names.map((name) => `/d/${name}`);
  for (const path of paths) fs.makeFolder(path.slice(0, path.lastIndexOf('/')));
  const file = fs.open(paths[0]!, 'create');
  file.write(new Uint8Array(10), 0);
  file.close();
  for (const path of paths.slice(1)) fs.link(paths[0]!, path);
  return surveyFolders(fs.lister, ['/d'], new Set([2]));
}

test.each([
  ['mnode/wal/1.log', 'metadata'],
  ['vnode/vnode2/meta/1.log', 'metadata'],
  ['vnode/vnode2/tsdb/manifest', 'metadata'],
  ['vnode/vnode2/tsdb/removed/1.seg', 'expired'],
  ['vnode/vnode2/tsdb/1.seg.damaged-1', 'setAside'],
  ['vnode/vnode2/wal/1.log.damaged-1', 'setAside'],
  ['vnode/vnode2/replaced-7/tsdb/1.seg', 'setAside'],
  ['vnode/vnode2/restore/a.part', 'inProgress'],
  ['vnode/vnode4.seed/tsdb/1.seg', 'inProgress'],
  ['vnode/vnode3/tsdb/1.seg', 'live'],
  ['vnode/vnode3/wal/1.log', 'wal'],
  ['vnode/vnode3/undo/1.undo', 'undo'],
  ['vnode_bak/vnode2/tsdb/1.seg', 'dropped'],
  ['vnode_bak/vnode2.superseded-1/tsdb/1.seg', 'setAside'],
])('%s counts as %s', async (name, purpose) => {
  expect((await survey(name)).use).toEqual({ [purpose]: 10 });
});

test.each([
  ['vnode/vnode2/tsdb/1.seg'],
  ['vnode/vnode2/wal/1.log'],
  ['vnode/vnode2/undo/1.undo'],
  ['vnode/vnode2/restore/a.kept', 'vnode/vnode2/tsdb/1.seg'],
  ['log/taosdlog.0'],
])('%s is left to its owner', async (...names) => {
  expect((await survey(...names)).use).toEqual({});
});

test('a linked file counts once', async () => {
  const { closed } = await survey('vnode_bak/vnode5/tsdb/1.seg', 'vnode_bak/vnode5/undo/1.seg');
  expect([...closed]).toEqual([[5, 10]]);
});
