import { expect, test } from 'vitest';
import { loadClientTls, loadTls } from './tls.ts';

const nothing = (file: string): string => {
  throw new Error(`no file ${file}`);
};

test('TLS is off if none of the three parameters is set', () => {
  const none = { tlsCert: '', tlsKey: '', tlsCa: '' };
  expect([loadTls(none, nothing), loadClientTls(none, nothing)]).toEqual([undefined, undefined]);
});

test('tlsCa alone enables TLS for a client, and is an error for a server', () => {
  const config = { tlsCert: '', tlsKey: '', tlsCa: 'ca' };
  expect(() => loadClientTls(config, nothing)).toThrow(
    expect.objectContaining({ detail: 'tlsCa ca cannot be read: no file ca' }),
  );
  expect(() => loadTls(config, nothing)).toThrow(
    expect.objectContaining({ detail: expect.stringContaining('tlsCa alone is for clients') }),
  );
});

test.each([
  [{ tlsCert: 'c', tlsKey: '', tlsCa: '' }, nothing, 'tlsCert and tlsKey go together'],
  [{ tlsCert: 'c', tlsKey: 'k', tlsCa: '' }, nothing, 'tlsCert c cannot be read: no file c'],
  [{ tlsCert: 'c', tlsKey: 'k', tlsCa: '' }, (file: string) => file, 'tlsKey k holds no private'],
])('%j is rejected with an explanation', (config, readFile, message) => {
  const load = (): unknown => loadTls(config, readFile);
  expect(load).toThrow(expect.objectContaining({ detail: expect.stringContaining(message) }));
});
