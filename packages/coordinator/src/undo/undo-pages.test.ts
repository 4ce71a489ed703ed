import { ErrorCode, TaosError, type VgId } from '@tdnode/common';
import { NetworkError } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { undoPages } from './undo-pages.ts';
import type { UndoRun } from './undo-run.ts';

const RESPONSES = {
  rows: { kind: 'rows', next: {} },
  end: { kind: 'end' },
  none: { kind: 'none' },
  lost: { kind: 'none', isLost: true },
  damaged: new TaosError(ErrorCode.TDB_FILE_CORRUPTED),
  stale: new TaosError(ErrorCode.VND_ACTION_NEED_REPROCESSED),
  down: new NetworkError(ErrorCode.RPC_NETWORK_UNAVAIL, false, 'down'),
};

/** Each script has one replica's responses, which must all be asked for. Returns what the reader got. */
async function read(scripts: string[], vgIds = [2]): Promise<string> {
  const left = scripts.map((script) => script.split(' ').filter(Boolean));
  const respond = async ({ dnodeId }) => {
    const response = RESPONSES[left[dnodeId]!.shift()!];
    if (response instanceof Error) throw response;
    return response;
  };
  const undoSources = async () => ({ dnodeIds: [...left.keys()] });
  const vnodes = { undoSources, replicaUndoRows: respond };
  const select = { vnodes, clock: { sleep: async () => {} } };
  const environment = { select, account: { throwIfAborted: () => {} } };
  const pages = undoPages({ change: { id: 7, vgIds }, environment } as UndoRun, 2 as VgId);
  const got: string[] = [];
  try {
    let page = await pages.next();
    for (; page.done !== true; page = await pages.next())
      got.push(page.value.isFirst ? 'first' : 'next');
    got.push(page.value);
  } catch (error) {
    got.push(Object.keys(RESPONSES).find((name) => RESPONSES[name] === error) ?? String(error));
  }
  expect(left.flat()).toEqual([]);
  return got.join(' ');
}

test.each([
  [['rows rows end', ''], 'first next whole'],
  [['rows damaged', 'rows down', 'rows rows end'], 'first first first next whole'],
  [['lost', 'none', 'rows end'], 'first whole'],
  [['lost', 'down rows end'], 'first whole'],
  [['none', 'none'], 'absent'],
  [['lost', 'down down down'], 'lost'],
  [['none', 'rows down down down'], 'first lost'],
  [['damaged', 'none'], 'damaged'],
  [['rows stale none', 'none'], 'first stale'],
  [['down down down'], 'down'],
])('the replicas %j give: %s', async (scripts, expected) => {
  expect(await read(scripts)).toBe(expected);
});

test('followers of a vgroup that is not listed are asked only if its leader had the change', async () => {
  expect(await read(['none', ''], [])).toBe('absent');
  expect(await read(['lost', 'none', 'end'], [])).toBe('whole');
});
