/**
 * Maps transport failures to NetworkErrors, which say whether the request may have been executed.
 */
import { ErrorCode } from '@tdnode/common';
import { NetworkError } from '@tdnode/contracts';

/** Error codes of a failed connection attempt, after which no byte of the request was sent. */
const NEVER_SENT = new Set([
  'ECONNREFUSED',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ENOTFOUND',
  'EAI_AGAIN',
  'ETIMEDOUT',
  'UND_ERR_CONNECT_TIMEOUT',
  'CERT_HAS_EXPIRED',
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'ERR_TLS_CERT_ALTNAME_INVALID',
  'ERR_SSL_WRONG_VERSION_NUMBER',
  'ERR_SSL_PACKET_LENGTH_TOO_LONG',
]);

/** The words with which a message points to the caller's TLS settings. */
export type TlsAdvice = Readonly<
  Record<'self' | 'toMatchPlain' | 'toUseTls' | 'authority', string>
>;

const CONFIG_ADVICE: TlsAdvice = {
  self: 'this dnode',
  toMatchPlain: 'set tlsCert, tlsKey and tlsCa on all dnodes',
  toUseTls: 'set tlsCa in the local taos.cfg',
  authority: 'tlsCa',
};

/** The error for a request to `endPoint` that got no response, or only a part of it. */
export function networkFailure(
  endPoint: string,
  cause: unknown,
  hasResponded = hasReceivedBytes(cause),
  advice = CONFIG_ADVICE,
): NetworkError {
  if (cause instanceof NetworkError) return cause;
  const code = codeOf(cause);
  return new NetworkError(
    isNameError(code) ? ErrorCode.RPC_FQDN_ERROR : ErrorCode.RPC_NETWORK_UNAVAIL,
    !NEVER_SENT.has(code) || isFromOpenSocket(cause),
    describeFailure(endPoint, code || String(cause), hasResponded, advice),
    cause,
  );
}

/** Whether a request has failed because its host is up, but nothing listens on the port. */
export function isConnectionRefused(error: unknown): boolean {
  return error instanceof NetworkError && codeOf(error.cause) === 'ECONNREFUSED';
}

/** An established connection also reports ETIMEDOUT or EHOSTUNREACH, when its link is cut. */
function isFromOpenSocket(cause: unknown): boolean {
  const syscall = (cause as { syscall?: unknown } | undefined)?.syscall;
  return syscall === 'read' || syscall === 'write';
}

/** undici tells that of a connection that was closed, but not of one that was reset. */
function hasReceivedBytes(cause: unknown): boolean {
  const socket = (cause as { socket?: { bytesRead?: number } } | undefined)?.socket;
  return (socket?.bytesRead ?? 0) > 0;
}

function isNameError(code: string): boolean {
  return code === 'ENOTFOUND' || code === 'EAI_AGAIN';
}

/** Describes the failure and what to check. */
function describeFailure(
  endPoint: string,
  code: string,
  hasResponded: boolean,
  advice: TlsAdvice,
): string {
  if (isNameError(code))
    return `the name in ${endPoint} cannot be resolved (${code}): check DNS or the hosts file`;
  if (code === 'ECONNREFUSED')
    return `${endPoint} does not answer (${code}): nothing is listening on that port; check that taosd is running there`;
  if (code === 'EHOSTUNREACH' || code === 'ENETUNREACH' || /TIME(D)?OUT$/.test(code))
    return `${endPoint} does not answer (${code}): the host is down, or blocked by a firewall or a network failure`;
  if (code.startsWith('ERR_SSL'))
    return `${endPoint} does not use TLS, but ${advice.self} does (${code}): ${advice.toMatchPlain}`;
  if (code.includes('CERT') || code.includes('SIGNATURE'))
    return `the certificate of ${endPoint} is not accepted (${code}): it must name that host and be signed by ${advice.authority}`;
  if (code === 'UND_ERR_SOCKET' || code === 'ECONNRESET') {
    // A server that requires TLS closes the connection without a response.
    const reason = hasResponded
      ? 'it has stopped or restarted, or the network has failed'
      : `it has stopped, or it requires TLS (${advice.toUseTls})`;
    return `${endPoint} closed the connection (${code}): ${reason}`;
  }
  return `${endPoint} does not answer: ${code}`;
}

/** The error for a request that exceeded its deadline. */
export function tooSlow(endPoint: string, name: string, deadlineMs: number): NetworkError {
  return new NetworkError(
    ErrorCode.RPC_TOO_SLOW,
    true,
    `${endPoint} did not answer ${name} within ${deadlineMs} ms`,
  );
}

function codeOf(cause: unknown): string {
  const code = (cause as { code?: unknown } | undefined)?.code;
  if (typeof code === 'string') return code;
  const inner = (cause as { errors?: readonly unknown[] } | undefined)?.errors?.[0];
  return inner === undefined ? '' : codeOf(inner);
}
