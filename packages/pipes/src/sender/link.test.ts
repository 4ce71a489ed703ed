import { Account, systemClock } from '@tdnode/common';
import { offeredProtocols } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { Link } from './link.ts';

test('a target is offered only HTTP/1.1', async () => {
  const call = (endPoint: string) => {
    const link = new Link({
      target: { name: 'center', urls: [`https://${endPoint}`], token: 't', ca: undefined },
      db: 'd',
      sender: () => ({ id: 1, pipe: 'p', prefix: '', tag: undefined, run: 0 }),
      bytesPerSecond: 0,
      clock: systemClock,
      account: new Account(),
      onSent: () => {},
    });
    onTestFinished(() => link.close());
    return link.calls.status();
  };
  expect(await offeredProtocols(call)).toEqual(['http/1.1']);
});
