export { Authenticator, hashOf, proofOf, constantTimeEquals } from './auth/authenticator.ts';
export type { Caller, SigningKeys } from './auth/authenticator.ts';
export { readAuthorization, type Authorization, type Login } from './auth/authorization.ts';
export type { CertificateValidity } from './auth/certificate-checks.ts';
export { namesHost } from './auth/certificate-checks.ts';
export { CertificateFiles } from './auth/certificate-files.ts';
export { deriveClusterKeys } from './auth/cluster-key.ts';
export { ClusterSecret, SECRET_STAGES, type SecretStage } from './auth/cluster-secret.ts';
export { MessageTags, TAG_BYTES } from './auth/message-tags.ts';
export { ReloadableTls, followCertificate, secureContextOptions } from './auth/reloadable-tls.ts';
export { SecretRecipient, fingerprintOf, secretContext, sealSecret } from './auth/sealed-secret.ts';
export { encodeToken } from './auth/taosd-token.ts';
export { watchTls } from './auth/tls-mismatch.ts';
export { loadClientTls } from './auth/tls.ts';
export type { ClientTls, TlsOptions, TlsPem } from './auth/tls.ts';
export { VerifiedCredentials } from './auth/verified-credentials.ts';
export { Connections } from './client/connections.ts';
export { networkFailure, type TlsAdvice } from './client/network-failure.ts';
export { framesOf } from './client/remote-stream.ts';
export { LEVEL_HEADER } from './wire/version.ts';
export { RpcClient } from './client/rpc-client.ts';
export { MAX_STREAM_FRAME_BYTES } from './limits/limits.ts';
export { openFilesMax, socketsWithin } from './limits/open-files.ts';
export { RateLimitedLog } from './limits/rate-limited-log.ts';
export { ConnectionLimiter } from './limits/connection-limiter.ts';
export { sendStream } from './server/send-stream.ts';
export { addressOf, hostOf, isForwarded, isLocalPeer, loginOf } from './server/client-address.ts';
export {
  DefaultPasswordError,
  DefaultPasswordRule,
  isDefaultLogin,
  type LoginSource,
} from './server/default-password.ts';
export { interceptConnections } from './server/intercept-connections.ts';
export { watchLogin } from './server/login-watch.ts';
export { withClientBody } from './server/request-body.ts';
export { RpcServer } from './server/rpc-server.ts';
export { ThreadCalls, type ThreadMessage } from './threads/thread-calls.ts';
export { FrameKind, type Frame } from './wire/stream-frame.ts';
export { PROTOCOL_VERSION } from './wire/version.ts';
export { isConnectionRefused } from './client/network-failure.ts';
export { directRoute, type Route } from './client/connections.ts';
