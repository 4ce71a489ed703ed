import { SQL_CALLS, type SqlBackend } from '@tdnode/dnode';
import type { FastifyPluginAsync } from 'fastify';

/**
 * Serves the calls of `SqlClient` on the REST port, under that port's rules for logins and bodies.
 * A program that uses `connect()` then needs no other port.
 */
export function clientRoutes(service: SqlBackend): FastifyPluginAsync {
  return async (app) => {
    for (const [path, serve] of SQL_CALLS)
      app.post(path, { config: { auth: 'rest' } }, async ({ raw, login, payload }, reply) => {
        const { buffer, byteOffset, length } = await payload.read();
        const bytes = new Uint8Array(buffer, byteOffset, length);
        // Batches are decoded in place, and need their alignment.
        const body = byteOffset === 0 ? bytes : bytes.slice();
        reply.hijack();
        try {
          await serve({
            request: raw,
            response: reply.raw,
            service,
            logIn: async () => login!,
            withBody: async (_limits, use) => use(body),
            isReceived: () => true,
            recordSql: app.recordSql,
          });
        } finally {
          payload.release();
        }
      });
  };
}
