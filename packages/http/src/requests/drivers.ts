/** Recognizes drivers by their requests. */
import type { IncomingMessage } from 'node:http';
import { DRIVER_HEADER } from '@tdnode/common';

/** See `RequestContext.isDriver`. */
export function isFromDriver(request: IncomingMessage): boolean {
  return request.headers[DRIVER_HEADER] === '1' || isTdengine3Driver(request);
}

/**
 * Most of TDengine 3's drivers put `req_id` in the URL. JDBC-RESTful does not, yet it needs format 3:
 * it reads types by name, and yields NULL for numeric type codes. Its requests differ from the 2.x
 * driver's only by a space in `Accept-Encoding`, because the older driver leaves that header to
 * Apache HttpClient, which writes `gzip,deflate`.
 */
export function isTdengine3Driver({
  headers,
  url = '',
}: Pick<IncomingMessage, 'headers' | 'url'>): boolean {
  if (url.includes('req_id=')) return true;
  return (
    headers['accept-encoding'] === 'gzip, deflate' &&
    headers['user-agent']?.startsWith('Apache-HttpClient/') === true
  );
}
