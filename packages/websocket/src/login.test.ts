import { ErrorCode, TaosError } from '@tdnode/common';
import { ManualClock } from '@tdnode/testkit';
import { describe, expect, test } from 'vitest';
import { TaosSession } from './session.ts';
import { TmqSession } from './tmq/tmq-session.ts';

const LIMIT = 64 * 1024;
const CLOSED = { closed: 1009 };

const version = (bytes: number): string => '{"action":"version"}'.padEnd(bytes);

describe.each([
  ['conn', TaosSession],
  ['subscribe', TmqSession],
] as const)('the size of messages around %s', (action, Session) => {
  const login = (password: string): string =>
    JSON.stringify({ action, args: { user: 'u', password, group_id: 'g', topics: ['t'] } });

  /** Sends all messages without waiting, and returns what the client receives. */
  async function pipeline(...messages: (string | Uint8Array)[]): Promise<unknown[]> {
    const events: unknown[] = [];
    const peer = {
      async login(_: string, password: string) {
        if (password !== 'right') throw new TaosError(ErrorCode.RPC_AUTH_FAILURE);
      },
      sqlParameters: () => ({}),
      send: async (text: string) => void events.push(JSON.parse(text)),
      close: (closed: number) => events.push({ closed }),
    };
    const services = { clock: new ManualClock(), data: { consume: async () => ({}) } };
    const session = new Session(peer as never, services as never);
    await Promise.all(messages.map((message) => session.message(message)));
    return events;
  }

  test.each([
    ['text', version(LIMIT + 1)],
    ['multibyte text', 'é'.repeat(LIMIT / 2 + 1)],
    ['bytes', new Uint8Array(LIMIT + 1)],
  ])('too much %s before the login ends the session', async (_, large) => {
    const events = await pipeline(version(LIMIT), large, login('right'));
    expect(events).toMatchObject([{ code: 0 }, CLOSED]);
  });

  test('a large message may directly follow a login, if that succeeds', async () => {
    const large = version(LIMIT + 1);
    expect(await pipeline(login('right'), large)).toMatchObject([{ code: 0 }, { code: 0 }]);
    expect(await pipeline(login('wrong'), large)).toMatchObject([{ action }, CLOSED]);
  });
});
