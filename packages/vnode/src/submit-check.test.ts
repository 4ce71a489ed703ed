import { readGroups } from '@tdnode/common';
import { decodeChanges, type Change } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { createMeters, submitMeters } from './fixtures/meters.ts';
import { Meta } from './meta/meta.ts';
import { checkGroup } from './submit-check.ts';

const UID = 1001;
const MARKS: Record<string, Change> = {
  sealed: { kind: 'seal', uids: [UID] },
  dropped: { kind: 'hide', isComplete: false, uids: [UID] },
  moved: { kind: 'release', after: 0, target: 9, uids: [UID] },
};

test.each([
  ['live', [], true],
  ['live', ['sealed'], true],
  ['live', ['sealed', 'dropped'], false],
  ['live', ['sealed', 'moved'], false],
  ['dropped', ['dropped'], true],
  ['dropped', [], false],
  [undefined, ['sealed'], false],
] as const)(
  'a write with the merge target %s to a table that is %j: %s',
  (target, marks, isTaken) => {
    const meta = new Meta();
    meta.applyAll([...decodeChanges(createMeters([UID])), ...marks.map((mark) => MARKS[mark]!)]);
    const [group] = readGroups(submitMeters([{ uid: UID, rows: [[1, 1]] }]));
    const check = () => checkGroup(meta, group!, target);
    if (isTaken) expect([...check()]).toEqual([1]);
    else expect(check).toThrow(expect.objectContaining({ code: expect.any(Number) }));
  },
);
