/**
 * Sends the files of the console and of the manual. The content security policy forbids external
 * resources, inline scripts and framing.
 */
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import type { SiteFile } from '@tdnode/common';
import type { FastifyReply } from 'fastify';
import { acceptsGzip } from '../requests/accept.ts';

const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self' data: blob:",
  'font-src data:',
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ');

const commonHeaders = {
  'Content-Security-Policy': POLICY,
  'X-Content-Type-Options': 'nosniff',
  'Referrer-Policy': 'no-referrer',
  'Cross-Origin-Opener-Policy': 'same-origin',
  Vary: 'Accept, Accept-Encoding',
};

/** A file with a hash of its content in its name is cached for a year. Others are fetched for every use. */
export async function sendSiteFile(
  reply: FastifyReply,
  { type, gzip }: SiteFile,
  { isHashed }: { readonly isHashed: boolean },
): Promise<FastifyReply> {
  const compressed = Buffer.from(gzip, 'base64');
  reply.headers(commonHeaders).type(type);
  reply.header('Cache-Control', isHashed ? 'public, max-age=31536000, immutable' : 'no-cache');
  if (acceptsGzip(reply.request.headers['accept-encoding']))
    return reply.header('Content-Encoding', 'gzip').send(compressed);
  return reply.send(await promisify(gunzip)(compressed));
}
