import { IncomingMessage } from 'node:http';

/**
 * A request that counts as an upgrade only if it asks for a WebSocket. Other offers, such as the
 * HTTP/2 of Java's HttpClient, may be ignored (RFC 9110, 7.8), but Node would take the connection
 * from its HTTP parser with the body unread. Node.js 20 has no `shouldUpgradeCallback`.
 */
export class RestRequest extends IncomingMessage {
  /** Not a class field, because the base constructor sets it. */
  declare private isOffered: boolean;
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

  get upgrade(): boolean {
    return (
      this.isOffered &&
      (this.method === 'CONNECT' || this.headers.upgrade?.toLowerCase() === 'websocket')
    );
  }

  set upgrade(isOffered: boolean | null) {
    this.isOffered = isOffered === true;
  }
}
