import { IncomingMessage } from 'node:http';

/**
 * Whether a request asks for an upgrade to a WebSocket. A request that offers another upgrade, as
 * Java's HttpClient does with HTTP/2, is served as an ordinary one (RFC 9110, 7.8).
 */
export function asksForWebSocket({ headers }: IncomingMessage): boolean {
  return headers.upgrade?.toLowerCase() === 'websocket';
}

/** A request whose body can be read without the stream's events. */
export class RestRequest extends IncomingMessage {
  #onChunk: ((chunk: Buffer) => void) | undefined;

  /**
   * Passes the body's chunks straight to a listener, without back-pressure. The stream then emits
   * neither `data` nor `end`, which take up to a tenth of a short request's time.
   */
  divertBody(onChunk: (chunk: Buffer) => void): void {
    if (this.readableLength > 0) onChunk(this.read() as Buffer);
    this.#onChunk = onChunk;
  }

  override push(chunk: Buffer | null): boolean {
    if (this.#onChunk === undefined) return super.push(chunk);
    if (chunk === null) this.#onChunk = undefined;
    else this.#onChunk(chunk);
    return true;
  }
}
