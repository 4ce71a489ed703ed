import { IncomingMessage } from 'node:http';

/**
 * Whether a request's offer of an upgrade is accepted. Others than a WebSocket, such as the HTTP/2 of
 * Java's HttpClient, may be ignored (RFC 9110, 7.8), and are served as ordinary requests.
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
