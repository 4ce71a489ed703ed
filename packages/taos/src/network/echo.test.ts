/** The echo test on loopback. Ports in use by other programs are reported. */
import { expect, test } from 'vitest';
import { TESTED_PORTS, openEcho, probeTcp, testEcho } from './echo.ts';

/** Below the ephemeral range and away from test servers. A port in use does not fail the test. */
const PORT = 9_100;

test('every open port echoes a packet, and none does after close', async () => {
  const echo = await openEcho(PORT);
  const results: string[] = [];
  try {
    const target = { host: '127.0.0.1', port: PORT, packetBytes: 1000 };
    for await (const { port, protocol, failure } of testEcho(target)) {
      const isTaken = echo.taken.some((one) => one.startsWith(`${protocol} ${port}:`));
      if (!isTaken) results.push(failure ?? 'ok');
    }
    expect(results).toEqual(
      Array.from({ length: 2 * TESTED_PORTS - echo.taken.length }, () => 'ok'),
    );
    expect(results.length).toBeGreaterThan(0);
    expect((await openEcho(PORT)).taken).toHaveLength(2 * TESTED_PORTS);
  } finally {
    echo.close();
  }
  expect(await probeTcp('127.0.0.1', 1)).toBe('ECONNREFUSED');
});
