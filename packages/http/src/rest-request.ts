import { IncomingMessage } from 'node:http';

/**
 * A request that counts as an upgrade only if it asks for a WebSocket. Other offers, such as the
 * HTTP/2 of Java's HttpClient, may be ignored (RFC 9110, 7.8), but Node would take the connection
 * from its HTTP parser with the body unread. Node.js 20 has no `shouldUpgradeCallback`.
 */
export class RestRequest extends IncomingMessage {
  /** Not a class field, because the base constructor sets it. */
  declare private isOffered: boolean;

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
