import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { metersConfig } from '../fixtures/meters.ts';
import { OwnOrders } from './own-orders.ts';

test.each([0, 254, 255])(
  'each order waits for a minute and two confirmations of the options, counted from %i',
  (count) => {
    const clock = new ManualClock();
    const vnode = { clock, config: metersConfig(), optionConfirmations: count };
    const orders = new OwnOrders(vnode as never);
    const takeThrice = (): boolean[] =>
      Array.from({ length: 3 }, () => {
        const order = orders.take();
        vnode.optionConfirmations = (vnode.optionConfirmations + 1) & 0xff;
        return order !== undefined;
      });
    expect(takeThrice()).toEqual([false, false, true]);
    clock.advance(59_999);
    expect(takeThrice()).toEqual([false, false, false]);
    clock.advance(1);
    expect(takeThrice()).toEqual([false, false, true]);
  },
);
