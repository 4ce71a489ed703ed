import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { Members } from './members.ts';

test('a consumer keeps its vgroups for its own session timeout after its last heartbeat', () => {
  const clock = new ManualClock();
  const members = new Members(clock);
  const report = (id: string, sessionMs: number, group = 'g', name = 't') =>
    members.report({ id, group, sessionMs, topics: [{ name, vgIds: [2] }] } as never);
  const idsAfter = (ms: number): string[] => {
    clock.advance(ms);
    members.expire();
    return members.of({ topic: 't', group: 'g' }).map(({ id }) => id);
  };
  report('a', 2000);
  report('b', 2000);
  report('c', 9000);
  report('of another group', 9000, 'h');
  report('of another topic', 9000, 'g', 'u');
  expect(idsAfter(1999)).toEqual(['a', 'b', 'c']);
  report('a', 2000);
  expect(idsAfter(1)).toEqual(['a', 'c']);
  expect(idsAfter(1999)).toEqual(['c']);
  expect([...members.all()]).toHaveLength(3);
});
