import {
  ServerResponse,
  type IncomingMessage,
  type OutgoingHttpHeader,
  type OutgoingHttpHeaders,
} from 'node:http';
import { abortConnection } from './abort-connection.ts';

type Headers = OutgoingHttpHeaders | OutgoingHttpHeader[];

/** Header names with their capitals. It stays small, since no name comes from a client. */
const spellings = new Map([['www-authenticate', 'WWW-Authenticate']]);

/**
 * A response of the REST port. It differs from Node's in two ways:
 *
 * - Destroying it aborts its connection, whether a handler, a stream or fastify does so.
 * - Header names get back the capitals that fastify removes, because scripts and microcontrollers
 *   search for `Content-Length:` as text.
 */
export class RestResponse<Request extends IncomingMessage> extends ServerResponse<Request> {
  override destroy(error?: Error): this {
    // A complete response has no socket any more.
    if (this.socket !== null) abortConnection(this.socket);
    return super.destroy(error);
  }

  override setHeader(name: string, value: number | string | readonly string[]): this {
    return super.setHeader(capitalized(name), value);
  }

  override writeHead(status: number, reasonOrHeaders?: string | Headers, headers?: Headers): this {
    if (typeof reasonOrHeaders === 'string')
      return super.writeHead(status, reasonOrHeaders, headerList(headers));
    return super.writeHead(status, headerList(reasonOrHeaders ?? headers));
  }
}

/** Names and values in turn. A list does not come from fastify, and stays as it is. */
function headerList(headers: Headers = []): OutgoingHttpHeader[] {
  if (Array.isArray(headers)) return headers;
  const list: OutgoingHttpHeader[] = [];
  for (const name of Object.keys(headers)) list.push(capitalized(name), headers[name]!);
  return list;
}

function capitalized(name: string): string {
  let spelling = spellings.get(name);
  if (spelling === undefined) {
    spelling = name.replaceAll(/\b[a-z]/gu, (letter) => letter.toUpperCase());
    spellings.set(name, spelling);
  }
  return spelling;
}
