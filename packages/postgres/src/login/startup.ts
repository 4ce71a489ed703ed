/** The first messages of a connection: encryption, the protocol's version, and what the client wants. */
import type { SecureContext } from 'node:tls';
import { PostgresError, SqlState, protocolViolation } from '../wire/errors.ts';
import type { MessageBody } from '../wire/message-body.ts';
import { MessageWriter } from '../wire/message-writer.ts';
import type { LoginChannel } from './login-channel.ts';

/** These stand in the place of a version. */
const CANCEL_REQUEST = 80_877_102;
const SSL_REQUEST = 80_877_103;
const GSSENC_REQUEST = 80_877_104;
const MAJOR_VERSION = 3;
/** Starts the name of a protocol extension. None is supported. */
const EXTENSION = '_pq_.';

/** A request for a session. */
export interface Startup {
  readonly kind: 'startup';
  readonly user: string;
  /** As in PostgreSQL, the user's name if the client gives none. */
  readonly database: string;
  /** The other parameters, which are settings. */
  readonly parameters: ReadonlyMap<string, string>;
}

/** A request to cancel the statement of another connection. */
interface Cancel {
  readonly kind: 'cancel';
  readonly pid: number;
  readonly secret: number;
}

/** Responds to requests for encryption, and returns the request after them. Throws PostgresError. */
export async function negotiate(
  channel: LoginChannel,
  tls: SecureContext | undefined,
): Promise<Startup | Cancel> {
  const asked = new Set<number>();
  for (;;) {
    const body = await channel.readStartup();
    const code = body.int32();
    if (code === CANCEL_REQUEST) return cancelOf(body);
    if (code !== SSL_REQUEST && code !== GSSENC_REQUEST) return startupOf(channel, code, body);
    body.end();
    if (asked.has(code) || channel.isEncrypted)
      throw protocolViolation('encryption was already negotiated');
    asked.add(code);
    if (code === SSL_REQUEST && tls !== undefined) channel.startTls(tls);
    else channel.socket.write('N');
  }
}

function cancelOf(body: MessageBody): Cancel {
  const cancel: Cancel = { kind: 'cancel', pid: body.int32(), secret: body.int32() };
  body.end();
  return cancel;
}

function startupOf(channel: LoginChannel, version: number, body: MessageBody): Startup {
  const [major, minor] = [version >>> 16, version & 0xffff];
  if (major !== MAJOR_VERSION)
    throw new PostgresError(
      SqlState.featureNotSupported,
      `unsupported protocol ${major}.${minor}: the server supports 3.0`,
    );
  let [user, database] = ['', ''];
  const parameters = new Map<string, string>();
  const extensions: string[] = [];
  for (let name = body.string(); name !== ''; name = body.string()) {
    const value = body.string();
    if (name === 'user') user = value;
    else if (name === 'database') database = value;
    else if (name.startsWith(EXTENSION)) extensions.push(name);
    else parameters.set(name, value);
  }
  body.end();
  if (minor > 0 || extensions.length > 0) channel.socket.write(supportedVersion(extensions));
  if (user === '')
    throw new PostgresError(
      SqlState.invalidAuthorizationSpecification,
      'the startup message has no user name',
    );
  return { kind: 'startup', user, database: database || user, parameters };
}

/** NegotiateProtocolVersion. Like PostgreSQL's, it has the whole version, not only the minor one. */
function supportedVersion(extensions: readonly string[]): Buffer {
  const writer = new MessageWriter().begin('v');
  writer.int32(MAJOR_VERSION << 16).int32(extensions.length);
  for (const name of extensions) writer.string(name);
  return writer.end().take();
}
