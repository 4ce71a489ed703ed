export type {
  FragmentStream,
  StableKeep,
  VnodeCatalog,
  VnodeConfig,
  VnodeReplicationStats,
  VnodeService,
  VnodeStats,
  DamageReport,
  WriteKind,
  WriteResult,
} from './services/vnode-service.ts';
export type {
  AdminResult,
  CatalogChange,
  DbMeta,
  LoginClient,
  MnodeService,
  ResultColumn,
  Session,
  TableMeta,
  UserMeta,
  VgroupMeta,
} from './services/mnode-service.ts';
export {
  decodeChanges,
  encodeChanges,
  joinChanges,
  readSchema,
  readTagValue,
  visitNewTables,
  writeSchema,
  writeTagValue,
} from './services/change.ts';
export type { Change, NewTable } from './services/change.ts';
export type {
  ClusterParameters,
  DnodeAddress,
  DnodeCommands,
  DnodeRole,
  HostLoad,
  MemberChange,
  ReplicaRole,
  StatusAnswer,
  StatusReport,
  VgroupMembers,
  VnodeCommand,
  VnodeReport,
} from './services/cluster-status.ts';
export { NO_STREAM_PROGRESS, STREAM_ERROR_CHARACTERS, streamsHash } from './services/stream.ts';
export * from './services/feed.ts';
export {
  decodeReplicaDigest,
  encodeReplicaDigest,
  isDigestRequest,
} from './services/replica-digest.ts';
export {
  decodeFlushProgress,
  encodeFlushProgress,
  isFlushRequest,
} from './services/replica-flush.ts';
export type { FlushProgress, FlushRequest } from './services/replica-flush.ts';
export type { DigestRequest, ReplicaDigest } from './services/replica-digest.ts';
export type * from './services/feed-service.ts';
export type {
  StreamDefinition,
  StreamOptions,
  StreamProgress,
  StreamRun,
  StreamsReport,
} from './services/stream.ts';
export type {
  DnodeOperations,
  DnodeWork,
  ListedConnection,
  ListedQuery,
  WorkTarget,
} from './services/dnode-operations.ts';
export { Authenticator, hashOf, proofOf, sameText } from './auth/authenticator.ts';
export type {
  Caller,
  NodeIdentity,
  Signature,
  SignedRequest,
  WireKeys,
} from './auth/authenticator.ts';
export { MessageTags, TAG_BYTES } from './auth/message-tags.ts';
export { LetterBox, fingerprintOf, letterPurpose, sealLetter } from './auth/secret-letter.ts';
export type { SecretLetter } from './auth/secret-letter.ts';
export { VerifiedCredentials } from './auth/verified-credentials.ts';
export { ClusterSecret, SECRET_STAGES } from './auth/cluster-secret.ts';
export type { SecretStage } from './auth/cluster-secret.ts';
export { deriveClusterKeys } from './auth/cluster-key.ts';
export type { ClusterKeys } from './auth/cluster-key.ts';
export { loadClientTls } from './auth/tls.ts';
export { CertificateFiles } from './auth/certificate-files.ts';
export type { CertificateValidity } from './auth/certificate-checks.ts';
export { ReloadableTls, followCertificate, secureContextOptions } from './auth/reloadable-tls.ts';
export { watchTls } from './auth/tls-mismatch.ts';
export type { ClientTls, TlsConfig, TlsOptions, TlsPem } from './auth/tls.ts';
export { RareLog } from './limits/rare-log.ts';
export { openFilesMax, socketsWithin } from './limits/open-files.ts';
export { SocketShares } from './limits/socket-shares.ts';
export { decode, encode } from './codec/encode.ts';
export { plainObject } from './codec/plain-data.ts';
export * from './codec/shape.ts';
export type { ChangeNews } from './messages/mnode-calls.ts';
export { defineCall, defineStream } from './messages/call.ts';
export type { Call, CallOptions, StreamCall } from './messages/call.ts';
export {
  NetworkError,
  RedirectError,
  errorOf,
  failureOf,
  failureShape,
} from './messages/failure.ts';
export { networkFailure } from './client/network-failure.ts';
export { entrust, greet, knock, renewSecret } from './messages/joining.ts';
export type { Entrusting, KnockAnswer, Renewal, Stranger } from './messages/joining.ts';
export { ping } from './messages/ping.ts';
export type { GreetAnswer, PingAnswer } from './messages/ping.ts';
export { PROTOCOL_VERSION } from './messages/protocol-version.ts';
export { status } from './messages/status.ts';
export { RpcServer } from './server/rpc-server.ts';
export type { CallContext, RawDoor, RpcServerOptions } from './server/rpc-server.ts';
export {
  registerDnodeCommands,
  registerDnodeOperations,
  registerPing,
  registerStatusCall,
} from './server/dnode-handlers.ts';
export { registerMnodeCalls } from './server/mnode-handlers.ts';
export type { MnodeGate } from './server/mnode-handlers.ts';
export { hostOf, loginOf } from './server/client-address.ts';
export { watchLogin } from './server/login-watch.ts';
export { registerSqlCalls } from './server/sql-handler.ts';
export type { SqlAnswer, SqlBackend, SqlCaller } from './server/sql-handler.ts';
export type { SqlConnection, SqlWelcome } from './messages/sql.ts';
export { registerVnodeCalls } from './server/vnode-handlers.ts';
export { MasterFinder, isBetweenMasters } from './client/master-finder.ts';
export { isRepeatable } from './client/repeatable.ts';
export type { MasterFinderOptions } from './client/master-finder.ts';
export { RemoteDnodeCommands } from './client/remote-dnode-commands.ts';
export { RemoteDnodeOperations } from './client/remote-dnode-operations.ts';
export { RemoteMnodeService } from './client/remote-mnode-service.ts';
export { RemoteVnodeService } from './client/remote-vnode-service.ts';
export { RpcClient } from './client/rpc-client.ts';
export type { RpcClientOptions } from './client/rpc-client.ts';
export type { AskedContext, CallClient, CallLimits, CallServer } from './messages/call-ends.ts';
export { ThreadCalls } from './threads/thread-calls.ts';
export type { Parcel, ThreadPort } from './threads/thread-calls.ts';
export { answerRows } from './client/answer-rows.ts';
export type { AnswerRows, AnswerValue } from './client/answer-rows.ts';
export { ClusterClient } from './client/cluster-client.ts';
export type { ClusterClientOptions, ClusterSettings } from './client/cluster-client.ts';
export { SqlClient } from './client/sql-client.ts';
export type { SqlClientOptions, SqlSettings } from './client/sql-client.ts';
export { DNODES_MAX, optionsHash } from './services/cluster-status.ts';
export { taggedStable, type TaggedStable } from './services/mnode-service.ts';
export { readAuthorization, type Authorization, type Login } from './auth/authorization.ts';
export { encodeToken } from './auth/taosd-token.ts';
export { MAX_ROW_WRITE_BYTES } from './limits/limits.ts';
export { MAX_ROW_REFUSALS } from './services/row-set.ts';
export type {
  RowRefusal,
  RowSet,
  RowSetColumn,
  RowSetTable,
  RowWrite,
  RowsWritten,
} from './services/row-set.ts';
export type * from './services/image-service.ts';
export { readUids, writeUids, type MarkChange } from './services/change.ts';
export { remoteImages } from './client/remote-dnode-commands.ts';
export { registerImages } from './server/dnode-handlers.ts';
export { pausedForSplit, retryAfterSplit } from './client/split-retry.ts';
