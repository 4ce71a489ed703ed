/** A delete that is repeated or overtaken could remove newer rows. */
import { setImmediate } from 'node:timers/promises';
import type { VgId } from '@tdnode/common';
import { decodeChanges, encodeChanges } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { ChangeOrder } from './change-order.ts';

const DELETE = { kind: 'deleteRows', uid: 7, isStable: false, from: 1, to: 2 } as const;

function open() {
  const order = new ChangeOrder({ next: () => 0.5 } as never);
  const sent: { vgId: number; changes: unknown; fail: () => void }[] = [];
  const run = (vgId: number): Promise<unknown> =>
    order.run(
      vgId as VgId,
      encodeChanges([DELETE]),
      (payload) =>
        new Promise((_, reject) => {
          const fail = (): void => reject(new Error('lost'));
          sent.push({ vgId, changes: decodeChanges(payload), fail });
        }),
    );
  return { sent, run };
}

test("a vgroup's changes are sent one by one with rising numbers, and delay no other vgroup", async () => {
  const { sent, run } = open();
  const [first, second] = [run(2), run(2), run(3)];
  sent[0]!.fail();
  await expect(first).rejects.toThrow('lost');
  void run(2);
  await setImmediate();
  expect(sent.map(({ vgId }) => vgId)).toEqual([2, 3, 2]);
  sent[2]!.fail();
  await expect(second).rejects.toThrow('lost');
  await setImmediate();
  expect(sent).toMatchObject(
    [1, 2, 3, 4].map((number) => ({
      changes: [DELETE, { kind: 'once', number }],
    })),
  );
});
