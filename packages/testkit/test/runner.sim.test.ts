/** What a file of the project `simulated` finds. */
import { once } from 'node:events';
import { Socket, createServer } from 'node:net';
import { connect as connectWithTls } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';

const MINUTE_MS = 60_000;

test('time is virtual', async () => {
  const [start, realStart] = [Date.now(), process.uptime()];
  await once(AbortSignal.timeout(10 * MINUTE_MS), 'abort');
  expect((Date.now() - start) / MINUTE_MS).toBeCloseTo(10);
  expect((process.uptime() - realStart) * 1000).toBeLessThan(10 * MINUTE_MS);
});

test('a socket that is made first and connected later is simulated', async () => {
  const server = createServer((socket) => socket.end('hello')).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  const received = await new Socket().connect(server.address().port, '127.0.0.1').toArray();
  expect(received.join('')).toBe('hello');
});

test('ports are used again before they run out', () => {
  const ports = Array.from({ length: 30_000 }, () => new Socket().localPort);
  expect(ports.filter((port) => port > 65_535)).toEqual([]);
});

test('a real connection is refused', () => {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  const { port } = server.address();
  expect(() => connectWithTls(port, '127.0.0.1')).toThrow('cannot open a real connection');
});
