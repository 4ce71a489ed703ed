import { expect, test } from 'vitest';
import { idOnIdleEngines } from './engine-choice.ts';

test('an id is skipped only if a later one runs on less busy engine threads', () => {
  expect(idOnIdleEngines(4, [{ engines: 2, vgIds: [2] }])).toBe(5);
  expect(idOnIdleEngines(4, [{ engines: 2, vgIds: [2, 3] }])).toBe(4);
  expect(idOnIdleEngines(4, [{ engines: 1, vgIds: [2] }])).toBe(4);
  expect(
    idOnIdleEngines(8, [
      { engines: 2, vgIds: [4] },
      { engines: 4, vgIds: [5] },
    ]),
  ).toBe(11);
});
