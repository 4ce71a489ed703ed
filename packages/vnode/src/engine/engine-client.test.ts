/**
 * `onOpen` must report each engine once per start, when its vnodes are open. Tested with a fake
 * engine.
 */
import { silentLogger } from '@tdnode/common';
import { expect, test } from 'vitest';
import { EngineClient } from './engine-client.ts';
import type { EnginePort } from './port.ts';
import type { FromEngine } from './protocol.ts';

test('a restarting engine is reported only once its vnodes are open', async () => {
  let emit: (message: FromEngine) => void = () => {};
  let end: (error: Error) => void = () => {};
  const port: EnginePort = {
    post: () => {},
    listen: (receive) => (emit = receive),
    onExit: (gone) => (end = gone),
    terminate: async () => {},
  };
  const scheduler = { soon: (task: () => void) => task(), later: () => () => {} };
  const starting = EngineClient.start([() => port], { scheduler, logger: silentLogger });
  emit({ kind: 'ready', vnodes: [] });
  const client = await starting;
  const opened: string[] = [];
  client.onOpen((engine) => opened.push(`first ${engine}`));
  end(new Error('out of memory'));
  client.onOpen((engine) => opened.push(`second ${engine}`));
  expect(opened).toEqual(['first 0']);
  emit({ kind: 'ready', vnodes: [] });
  expect(opened).toEqual(['first 0', 'first 0', 'second 0']);
});
