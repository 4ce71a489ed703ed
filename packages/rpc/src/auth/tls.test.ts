import { expect, test } from 'vitest';
import { loadClientTls, loadTls } from './tls.ts';

const nothing = (file: string): string => {
  throw new Error(`no file ${file}`);
};

test('without any of the three there is no TLS', () => {
  const none = { tlsCert: '', tlsKey: '', tlsCa: '' };
  expect([loadTls(none, nothing), loadClientTls(none, nothing)]).toEqual([undefined, undefined]);
});

test('tlsCa alone means TLS for a client; a server with it is not taken for one without', () => {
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
])('%j is refused with a sentence', (config, readFile, sentence) => {
  const load = (): unknown => loadTls(config, readFile);
  expect(load).toThrow(expect.objectContaining({ detail: expect.stringContaining(sentence) }));
});
