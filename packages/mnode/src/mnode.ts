/**
 * The metadata service of one host. It opens the store, creates the cluster on first start, and
 * serves statements and lookups while it is the leader. Statements are parsed here, so the same
 * grammar applies wherever they come from.
 */
import { randomUUID } from 'node:crypto';
import { rollupMetas } from './rollups/rollup-meta.ts';
import { isHidden, shownVgroups, type VgroupState } from './sdb/db-state.ts';
import {
  CorruptionError,
  ErrorCode,
  LONG_STATEMENT_BYTES,
  ROOT_USER,
  SHORT_STATEMENT_ITERATIONS,
  TaosError,
  tokenOwner,
  updateOf,
  yieldToEventLoop,
  errorMessageOf,
  type TagValue,
  type VgId,
} from '@tdnode/common';
import {
  BUILD_LEVEL,
  Level,
  OLDEST_LEVEL,
  directoryCalls,
  feedCalls,
  routed,
  type AdminResult,
  type CatalogChange,
  type DbMeta,
  type DirectoryService,
  type DnodeState,
  type FeedService,
  type JoinCaller,
  type JoinResponse,
  type LoginClient,
  type LookedUp,
  type MemberChange,
  type ReadChange,
  type ScramChallenge,
  type ScramLogin,
  type ScramProof,
  type SeriesRequest,
  type SeriesTable,
  type Session,
  type StatusReport,
  type StatusResponse,
  type StreamDefinition,
  type TableMeta,
  type TableUser,
  type TaggedSupertable,
  type TransferDefinition,
  type UserMeta,
  type VgroupMeta,
  type VnodeReport,
} from '@tdnode/contracts';
import { VerifiedCredentials } from '@tdnode/rpc';
import { parseStatement, type Statement } from '@tdnode/sql';
import type { AlertStore } from './alerts/alert-store.ts';
import { Logins } from './auth/logins.ts';
import { challengeFor, checkProof, type ScramContext } from './auth/scram-logins.ts';
import { validToken } from './auth/tokens.ts';
import { notALogin } from './inflows/inflow-tokens.ts';
import { inflowViews, type InflowView } from './inflows/inflow-views.ts';
import { userMetaOf } from './auth/user-meta.ts';
import { tableMeta, awaitDelivery } from './catalog/tables.ts';
import { firstUsers } from './catalog/users.ts';
import { SeriesRounds } from './series/series-rounds.ts';
import { ChildTableBatcher } from './catalog/child-table-batcher.ts';
import { vnodeConfig, type DnodeInfo } from './cluster/cluster-context.ts';
import { ClusterWork, noOperations } from './cluster/cluster-work.ts';
import { Cluster } from './cluster/cluster.ts';
import {
  unavailabilityOf,
  replicasLeaderFirst,
  findVgroup,
  hasCorruptCheckpoint,
} from './cluster/view.ts';
import { otherDnodes, requireDb, requireUser, type Context } from './context.ts';
import { ChangeSender } from './delivery/change-sender.ts';
import { executeStatement } from './execute.ts';
import { databaseRisks } from './risks/database-risks.ts';
import type { DatabaseRisk } from './risks/risk.ts';
import { clusterHealth, type ClusterHealth } from './cluster/health.ts';
import type { BackupAge, OpenJobs } from './job-service.ts';
import { Leadership } from './leadership.ts';
import type { Mnode, MnodeOptions } from './mnode-api.ts';
import { findLogin } from './rights/logins.ts';
import { ensurePermittedSeries } from './rights/new-tables.ts';
import { lookedUpFor } from './rights/permitted-tables.ts';
import { loneCluster, type LoneCluster } from './sdb/lone-cluster.ts';
import { UndecidedError, notReady } from './sdb/refusals.ts';
import { MNODE_VGID, type MnodeReplication } from './sdb/replication.ts';
import { Sdb, hasMnodeFiles } from './sdb/sdb.ts';
import { levelInForce } from './sdb/state.ts';
import { idsToSkip } from './sdb/skipped-ids.ts';
import { forgetUnguarded } from './directory/check-tags.ts';
import { directoryService } from './directory/directory-service.ts';
import type { Invalidation } from './sdb/invalidations.ts';

export type { Mnode, MnodeOptions } from './mnode-api.ts';

/** Errors that can be caused by too few dnodes: for a new vgroup, or for the `replica` option. */
const TOO_FEW: ReadonlySet<number> = new Set([
  ErrorCode.MND_NO_ENOUGH_DNODES,
  ErrorCode.MND_INVALID_DB_OPTION,
]);

const AWAITING_REPORTS = 'the new mnode master has not received status from all dnodes yet';

/** How often delivery is retried for vgroups that lack changes. */
const RETRY_MS = 1000;

/**
 * With `backupWal 1`, every mnode retains this much WAL in case it becomes the leader. The leader
 * retains up to four times as much if the archive does not have it yet.
 */
const RETAINED_BYTES = 64 * 1024 * 1024;

function heldFrom(logBytes: number, archivedFrom = Infinity): number {
  if (logBytes < RETAINED_BYTES) return 0;
  return logBytes < 4 * RETAINED_BYTES ? archivedFrom : Infinity;
}

/** Opens the mnode. Throws CorruptionError if its files are damaged. */
export async function openMnode(options: MnodeOptions): Promise<Mnode> {
  const { fs, dir, clock, logger, dnode, replication } = options;
  const isResumed = options.isMember === true && replication?.join === undefined;
  if (isResumed && !hasMnodeFiles(fs, dir)) throw missingMetadata(dir);
  const opened: { mnode?: LocalMnode } = {}; // The WAL calls `heldFrom` while it opens, before the mnode exists.
  const sdb = new Sdb({
    heldFrom: (logBytes) =>
      options.config.backup.walIntervalMs > 0
        ? heldFrom(logBytes, opened.mnode?.archivedFrom)
        : Infinity,
    fs,
    dir,
    clock,
    logger,
    dnodeId: dnode.id,
    early: options.early,
    ...(replication === undefined ? {} : { replication }),
  });
  if (isResumed && sdb.isLeader && sdb.state.clusterId === '') {
    sdb.close();
    throw missingMetadata(dir);
  }
  const mnode = (opened.mnode = new LocalMnode(options, sdb));
  await mnode.start();
  return mnode;
}

function missingMetadata(dir: string): CorruptionError {
  return new CorruptionError(dir, 0, "the cluster's metadata is missing");
}

class LocalMnode implements Mnode {
  readonly #context: Context;
  readonly #listeners = new Set<(change: CatalogChange) => void>();
  readonly #batchListeners = new Set<(changes: readonly ReadChange[]) => void>();
  readonly #verified: VerifiedCredentials;
  readonly #logins: Logins;
  readonly #childTables: ChildTableBatcher;
  readonly #series: SeriesRounds;
  readonly #replication: MnodeReplication | undefined;
  readonly #openJobs: OpenJobs;
  #leadership: Leadership;
  #isCheckpointing = false;
  #retryAt = 0;

  constructor(options: MnodeOptions, sdb: Sdb) {
    const { vnodes, commands, images, config, clock, logger, dnode, variables } = options;
    this.#replication = options.replication;
    this.#openJobs = options.openJobs;
    this.#verified = options.verified ?? new VerifiedCredentials(clock);
    this.#logins = new Logins(clock, this.#verified);
    sdb.onOutdated = (invalidations) => this.#invalidate(invalidations);
    const { ping, courier, isConnected = () => true, transferRuns = new Map() } = options;
    const cluster = new Cluster({
      sdb,
      config,
      clock,
      logger,
      dnode,
      commands,
      images,
      ping,
      courier,
      isConnected,
      transferRuns,
      settingsHost: options.settingsHost,
      hasJob: (db) => this.#leadership.jobs.worksOn(db),
      copyRetainedWal: async (vgId) => (await this.#leadership.feeds.filler.fill(vgId)).isDone,
    });
    const isOnline = (dnodeId: number): boolean => cluster.liveness.isOnline(dnodeId);
    const operations = options.operations ?? (() => noOperations);
    const { callLevel = () => levelInForce(sdb.state) } = options;
    const sender = new ChangeSender({
      sdb,
      vnodes,
      commands,
      logger,
      isOnline,
      mayHold: () => callLevel() >= Level.heldChanges,
      onLagging: ({ db }) => this.#invalidate([{ kind: 'description', db: db.name }]),
      configOf: ({ db, vgroup }) => vnodeConfig(this.#context, db, vgroup.vgId, vgroup.replicas),
      unavailability: (place) =>
        cluster.isAwaitingReports ? undefined : unavailabilityOf(cluster, place),
      markVgroupInUse: (vgId) => cluster.markVgroupInUse(vgId),
    });
    this.#context = {
      sdb,
      sender,
      vnodes,
      config,
      clock,
      logger,
      dnode,
      variables,
      invalidate: (change) => this.#invalidate([change]),
      commands,
      ping,
      courier,
      isConnected,
      cluster,
      arbitratorSince: options.arbitratorSince ?? (() => undefined),
      operations,
      caches: options.caches ?? (() => ({ invalidate: async () => undefined })),
      work: new ClusterWork(operations, () => [...sdb.state.dnodes.keys()].filter(isOnline)),
      streamRuns: options.streamRuns ?? new Map(),
      transferRuns,
      images,
      pool: options.pool,
      archiveNow: (db, kind) => this.#leadership.jobs.archiveNow(db, kind),
      jobsNeed: (place) => this.#leadership.jobs.needs(place),
    };
    this.#leadership = new Leadership(this.#context, this.#openJobs);
    this.#childTables = new ChildTableBatcher(this.#context);
    this.#series = new SeriesRounds(this.#context);
  }

  get clusterId(): string {
    return this.#context.sdb.state.clusterId;
  }

  get isLeader(): boolean {
    return this.#context.sdb.isLeader;
  }

  get failure(): unknown {
    return this.#context.sdb.failure;
  }

  get mayReopen(): boolean {
    return this.#context.sdb.replica.mayReopen;
  }

  get isSuperseded(): boolean {
    return this.#context.sdb.isSuperseded;
  }

  streams(): readonly StreamDefinition[] {
    const { cluster, dnode } = this.#context;
    return cluster.streams.shareOf(dnode.id);
  }

  transfers(): readonly TransferDefinition[] {
    const { cluster, dnode } = this.#context;
    return cluster.transfers.shareOf(dnode.id);
  }

  /** The first version of this mnode's WAL that the archive lacks. */
  get archivedFrom(): number {
    return this.isLeader ? this.#leadership.jobs.catalogFrom : Infinity;
  }

  get alerts(): AlertStore | undefined {
    const { alerts } = this.#leadership;
    return this.isLeader && !alerts.signal.aborted ? alerts : undefined;
  }

  inflows(): readonly InflowView[] {
    return this.isLeader ? inflowViews(this.#context) : [];
  }

  backupAges(): readonly BackupAge[] {
    return this.isLeader ? this.#leadership.jobs.backupAges() : [];
  }

  risks(): readonly DatabaseRisk[] {
    return this.isLeader ? databaseRisks(this.#context, this.#leadership.jobs) : [];
  }

  health(): ClusterHealth | undefined {
    if (!this.isLeader || this.#context.cluster.isAwaitingReports) return undefined;
    return clusterHealth(this.#context);
  }

  lone(): LoneCluster | undefined {
    return loneCluster(this.#context.sdb.state);
  }

  requireLeader(): void {
    this.#context.sdb.requireLeader();
  }

  /**
   * A sole mnode is the leader immediately: it creates the cluster on first start and delivers
   * pending changes. Any other mnode does so when it is elected.
   */
  async start(): Promise<void> {
    const { sdb } = this.#context;
    sdb.onLeader = (isLeader) => this.#onLeader(isLeader);
    if (sdb.isLeader) await this.#lead();
  }

  #onLeader(isLeader: boolean): void {
    const { logger, sender } = this.#context;
    logger.info(
      'MND',
      isLeader ? 'this mnode is the master now' : 'another mnode is becoming master',
    );
    this.#leadership.stop();
    if (isLeader) {
      this.#leadership = new Leadership(this.#context, this.#openJobs);
      void this.#lead().catch((error: unknown) =>
        logger.error(
          'MND',
          `pending work of the previous master is delayed: ${errorMessageOf(error)}`,
        ),
      );
    } else {
      sender.abandon();
    }
    this.#replication?.onLeader?.(isLeader);
    this.#invalidate([{ db: '', table: undefined }]);
  }

  /**
   * Starts a leadership term: discards the reports of earlier terms, migrates older state, and delivers the changes that
   * vnodes may lack.
   */
  async #lead(): Promise<void> {
    const { sdb, dnode, cluster } = this.#context;
    cluster.begin();
    if (sdb.state.clusterId === '') await this.#createCluster();
    const skipped = idsToSkip(sdb.state, sdb.epoch);
    // Both are applied before this leader can get its first request.
    await Promise.all([
      cluster.levelGate.migrated(),
      sdb.propose(skipped === undefined ? [] : [{ kind: 'skipIds', ids: skipped }]),
    ]);
    const known = sdb.state.dnodes.get(dnode.id);
    if (known !== undefined && known.endPoint !== dnode.endPoint)
      await sdb.propose([{ kind: 'putDnode', dnode: { ...known, endPoint: dnode.endPoint } }]);
    if (sdb.state.mnodes.size === 0) {
      const created = sdb.state.clusterCreated;
      await sdb.propose([{ kind: 'putMnode', mnode: { dnodeId: dnode.id, created, life: 0 } }]);
    }
    await cluster.settings.begin();
    // Only vgroups that are entirely on this dnode are awaited. Other dnodes may start later than
    // the mnode; `tick` retries their vgroups.
    const own = [...sdb.state.vgroups.on(dnode.id)].filter(
      ({ vgroup }) => vgroup.replicas.length === 1,
    );
    await this.#context.sender.catchUp(own.map(({ vgroup }) => vgroup));
  }

  async #createCluster(): Promise<void> {
    const { sdb, clock, dnode, logger, config, cluster } = this.#context;
    const created = clock.now();
    // Root's SCRAM verifier and the settings need a level, so it is logged before the first batch.
    const level = Math.min(config.maxFeatureLevel ?? OLDEST_LEVEL, BUILD_LEVEL);
    await sdb.propose([{ kind: 'setFeatureLevel', level }]);
    const users = await firstUsers(this.#context, created);
    await sdb.propose([
      { kind: 'cluster', id: randomUUID(), created },
      { kind: 'putDnode', dnode: foundingDnode(dnode, created) },
      { kind: 'putMnode', mnode: { dnodeId: dnode.id, created, life: 0 } },
      ...users.map((user) => ({ kind: 'putUser' as const, user })),
      ...cluster.settings.foundingRecords(level),
    ]);
    logger.info('MND', `created a new cluster, ${sdb.state.clusterId}`);
  }

  async execute(sql: string, session: Session, parsed?: Statement): Promise<AdminResult> {
    const { sdb } = this.#context;
    sdb.requireLeader();
    const outcome = { isCommitted: false };
    let isUnknown = false;
    try {
      const statement = parsed ?? parseStatement(sql, { dialect: session.dialect });
      if (parsed === undefined && sql.length >= LONG_STATEMENT_BYTES)
        await yieldToEventLoop(SHORT_STATEMENT_ITERATIONS);
      return await executeStatement({ outcome, ...this.#context }, statement, session, {
        sql,
        leadership: this.#leadership,
      });
    } catch (error) {
      outcome.isCommitted = false;
      isUnknown = error instanceof UndecidedError;
      throw this.#mayBeDueToMissingReports(error) ? notReady(AWAITING_REPORTS) : error;
    } finally {
      // No response, not even an error, may reflect state that could be rolled back. A committed
      // change is reported as done even if leadership was lost, because a retry at the new leader
      // would fail with "already exists".
      if (!outcome.isCommitted && !isUnknown) await sdb.settled();
    }
  }

  async authenticate(user: string, password: string, client?: LoginClient): Promise<UserMeta> {
    this.requireLeader();
    const { users } = this.#context.sdb.state;
    if (tokenOwner(password) !== undefined) return this.#checkToken(user, password);
    const known = users.get(user);
    // An unknown user costs a hash too, so that neither the response nor its timing reveals which
    // names exist.
    const { salt, hash } = known ?? requireUser(this.#context, ROOT_USER);
    const mayLogIn = known !== undefined && known.isDisabled !== true;
    const passwordId = mayLogIn ? userMetaOf(known).passwordId : 'none';
    const loginUser = { name: user, salt, hash, passwordId };
    const isCorrect = await this.#logins.isCorrect(loginUser, password, client);
    if (!isCorrect || known === undefined || users.get(user)?.hash !== known.hash)
      throw wrongLogin(user, 'password');
    return this.#loggedIn(user);
  }

  /** The user whose password was right. Throws RPC_AUTH_FAILURE if it is disabled. */
  async #loggedIn(name: string): Promise<UserMeta> {
    const user = await this.user(name);
    if (requireUser(this.#context, name).isDisabled !== true) return user;
    throw new TaosError(ErrorCode.RPC_AUTH_FAILURE, undefined, {
      detail: `user ${name} is disabled; alter user ${name} enable 1 allows logins again`,
    });
  }

  async scramChallenge(user: string): Promise<ScramChallenge> {
    return challengeFor(this.#scramContext(), user);
  }

  async authenticateScram(proof: ScramProof, client: LoginClient): Promise<ScramLogin> {
    const signature = await checkProof(this.#scramContext(), proof, client);
    if (signature === undefined) throw wrongLogin(proof.user, 'password');
    return { user: await this.#loggedIn(proof.user), signature };
  }

  #scramContext(): ScramContext {
    this.requireLeader();
    const root = requireUser(this.#context, ROOT_USER);
    return { users: this.#context.sdb.state.users, root, logins: this.#logins };
  }

  #checkToken(name: string, token: string): UserMeta {
    // A limited token is accepted only under its own login. Under the name of its user, it would
    // get all of that user's rights.
    const user = tokenOwner(token) === name ? findLogin(this.#context.sdb.state, name) : undefined;
    const found = validToken(user, token, this.#context.clock.now());
    if (user === undefined || found === undefined) throw wrongLogin(name, 'token');
    // Every login and every cache of logins depends on this check.
    if (found.inflow !== undefined) throw notALogin(found.name);
    const meta = userMetaOf(user);
    this.#verified.remember(name, token, meta.passwordId);
    return meta;
  }

  async user(name: string): Promise<UserMeta> {
    const { sdb, cluster } = this.#context;
    this.requireLeader();
    // Every write looks up its user here or in `peekUser`, and then uses cached table names. So
    // this is where the leader checks that no other leader can have renamed tables.
    if (!cluster.cacheLeases.hasOwn()) await sdb.awaitLease(this.#context.clock.monotonic());
    return userMetaOf(requireUser(this.#context, name));
  }

  peekUser(name: string, password?: string): UserMeta | undefined {
    const state = this.isLeader ? findLogin(this.#context.sdb.state, name) : undefined;
    if (state === undefined || !this.#context.cluster.cacheLeases.hasOwn()) return undefined;
    const user = userMetaOf(state);
    const isKnown = password === undefined || this.#verified.has(name, password, user.passwordId);
    return isKnown ? user : undefined;
  }

  async database(name: string): Promise<DbMeta | undefined> {
    const { sdb } = this.#context;
    // A deposed leader would lack the newest tables and vgroups.
    if (!sdb.hasLease) await this.awaitLease();
    const meta = this.#databaseNow(name);
    await sdb.settled();
    return meta;
  }

  #databaseNow(name: string): DbMeta | undefined {
    const db = this.#context.sdb.state.dbs.get(name);
    if (db === undefined) return undefined;
    const metaOf = (vgroup: VgroupState): VgroupMeta => ({
      vgId: vgroup.vgId as VgId,
      replicas: replicasLeaderFirst(this.#context.cluster, vgroup),
      ...(vgroup.marks.lastSplit === 0 ? {} : { lastSplit: vgroup.marks.lastSplit }),
    });
    const hidden = db.vgroups.filter(isHidden).map(metaOf);
    let meta: DbMeta = {
      name,
      options: db.options,
      created: db.created,
      vgroups: shownVgroups(db).map(metaOf),
    };
    const rollups = rollupMetas(db);
    if (rollups.length > 0) meta = { ...meta, rollups };
    return hidden.length === 0 ? meta : { ...meta, hidden };
  }

  async tables(db: string, names: readonly string[]): Promise<(TableMeta | undefined)[]> {
    if (!this.hasLease) await this.awaitLease();
    const state = requireDb(this.#context, db, internal);
    await awaitDelivery(this.#context, state, names, 'applied');
    return names.map((name) => tableMeta(state, name));
  }

  async lookUp(
    db: string,
    names: readonly string[],
    user?: TableUser,
  ): Promise<LookedUp | undefined> {
    const found = await this.#lookUpAll(db, names);
    return user === undefined ? found : lookedUpFor(this.#context, db, user, found);
  }

  async #lookUpAll(db: string, names: readonly string[]): Promise<LookedUp | undefined> {
    const { sdb } = this.#context;
    // Read first, so that `database` waits until they are committed.
    const all = sdb.state.dbs.get(db)?.views;
    const views = all?.size ? names.flatMap((name) => all.get(name) ?? []) : [];
    const database = await this.database(db);
    if (database === undefined) return undefined;
    const found = { database, tables: await this.tables(db, names) };
    return views.length > 0 ? { ...found, views: [...new Set(views)] } : found;
  }

  peekTable(db: string, name: string): TableMeta | undefined {
    const state = this.#context.sdb.state.dbs.get(db);
    if (state === undefined || !this.isLeader) return undefined;
    const { sender } = this.#context;
    const meta = tableMeta(state, name);
    const isConcerned = (vgId: number): boolean => meta?.kind === 'stable' || meta?.vgId === vgId;
    return state.vgroups.some((one) => isConcerned(one.vgId) && sender.mayLackChanges(one))
      ? undefined
      : meta;
  }

  async ensureChildTables(
    db: string,
    supertable: TaggedSupertable,
    tables: readonly { readonly name: string; readonly tags: readonly TagValue[] }[],
    session: Session,
    rowsFollow = false,
  ): Promise<TableMeta[]> {
    try {
      return await this.#childTables.ensure({ db, supertable, tables, session, rowsFollow });
    } catch (error) {
      throw this.#mayBeDueToMissingReports(error) ? notReady(AWAITING_REPORTS) : error;
    }
  }

  async ensureSeries(request: SeriesRequest, rowsFollow = false): Promise<readonly SeriesTable[]> {
    try {
      // For a writer with grants on only some tables, the vnodes test the new tables against those
      // grants, and so must have them first. `rowsFollow` would skip that wait.
      return await ensurePermittedSeries(this.#context, request, (some, isLimited) =>
        this.#series.ensure(some, rowsFollow && !isLimited),
      );
    } catch (error) {
      throw this.#mayBeDueToMissingReports(error) ? notReady(AWAITING_REPORTS) : error;
    }
  }

  readonly feed: FeedService = routed(feedCalls, async (invoke) => {
    this.requireLeader();
    try {
      return await invoke(this.#leadership.feeds.service);
    } finally {
      await this.#context.sdb.settled();
    }
  });

  readonly directory: DirectoryService = routed(directoryCalls, async (invoke) => {
    if (!this.hasLease) await this.awaitLease();
    const response = await invoke(directoryService(this.#context));
    await this.#context.sdb.settled();
    return response;
  });

  get hasLease(): boolean {
    return this.#context.sdb.hasLease;
  }

  awaitLease(): Promise<void> {
    return this.#context.sdb.awaitLease(this.#context.clock.monotonic());
  }

  get leaseMs(): number {
    return this.#context.sdb.leaseMs;
  }

  get predecessor(): Mnode['predecessor'] {
    return this.#context.sdb.predecessor;
  }

  otherDnodes(): number[] {
    return otherDnodes(this.#context);
  }

  isLagging(db: string): boolean {
    const { sdb, sender } = this.#context;
    return sdb.state.dbs.get(db)?.vgroups.some((vgroup) => sender.isLagging(vgroup)) === true;
  }

  laggingDatabases(): string[] {
    return [...this.#context.sdb.state.dbs.keys()].filter((db) => this.isLagging(db));
  }

  replicasOf(vgId: number): readonly number[] | undefined {
    const place = findVgroup(this.#context.sdb.state, vgId);
    return place === undefined
      ? undefined
      : replicasLeaderFirst(this.#context.cluster, place.vgroup);
  }

  keepsFirst(vgId: number): boolean {
    const found = findVgroup(this.#context.sdb.state, vgId);
    return found !== undefined && updateOf(found.db.options) === 0;
  }

  /** Returns whether the error may only mean that dnodes have not reported to this leader yet. */
  #mayBeDueToMissingReports(error: unknown): boolean {
    const isRefusal = error instanceof TaosError && TOO_FEW.has(error.code);
    return isRefusal && this.#context.cluster.isAwaitingReports;
  }

  async onStatus(report: StatusReport): Promise<StatusResponse> {
    this.requireLeader();
    const response = await this.#context.cluster.onStatus(report);
    if (response.kind !== 'welcome') return response;
    for (const { vgId, lastChange } of report.vnodes)
      if (lastChange !== undefined) this.#context.sender.noteReport(vgId, lastChange);
    await forgetUnguarded(this.#context, report.vnodes);
    return response;
  }

  onJoinRequest(request: JoinCaller): JoinResponse {
    this.requireLeader();
    return this.#context.cluster.admission.handleJoinRequest(request);
  }

  receiveFrame(frame: Uint8Array<ArrayBuffer>): void {
    this.#context.sdb.receive(frame);
  }

  tickReplica(): void {
    this.#context.sdb.tick();
    this.#context.cluster.joiningMnodes.tick();
  }

  peerLost(dnodeId: number): void {
    this.#context.sdb.peerLost(dnodeId);
  }

  grantLease(dnodeId: number | undefined): number {
    return this.#context.cluster.cacheLeases.grant(dnodeId);
  }

  dnodeLost(dnodeId: number): void {
    this.#context.cluster.liveness.disconnected(dnodeId);
  }

  report(): VnodeReport {
    return this.#context.sdb.report();
  }

  changeMembers(change: MemberChange): Promise<void> {
    return this.#context.sdb.changeMembers(change);
  }

  async handOver(): Promise<void> {
    await this.#context.cluster.joiningMnodes.untilSecondVoter();
    return this.#context.sdb.handOver();
  }

  async tick(): Promise<void> {
    const { cluster, dnode, clock } = this.#context;
    if (!this.isLeader || !cluster.levelGate.isMigrated) return;
    if (this.#replication !== undefined)
      cluster.liveness.putVnode(dnode.id, MNODE_VGID, this.report());
    await cluster.tick();
    this.#checkpointIfDue();
    if (clock.monotonic() < this.#retryAt) return;
    this.#retryAt = clock.monotonic() + RETRY_MS;
    void this.#retry();
    this.#leadership.tick();
  }

  onChange(listener: (change: CatalogChange) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  onOutdated(listener: (changes: readonly ReadChange[]) => void): () => void {
    this.#batchListeners.add(listener);
    return () => void this.#batchListeners.delete(listener);
  }

  #invalidate(invalidations: readonly Invalidation[]): void {
    const ofSelects: ReadChange[] = [];
    for (const change of invalidations) {
      if ('kind' in change) ofSelects.push(change);
      else for (const listener of this.#listeners) listener(change);
    }
    for (const listener of this.#batchListeners) listener(ofSelects);
  }

  async close(): Promise<void> {
    const { sdb, cluster } = this.#context;
    this.#leadership.stop();
    await cluster.close();
    if (this.isLeader) await this.#retry();
    if (sdb.isAlone) {
      sdb.verifyCheckpoint();
      await this.#checkpoint();
    }
    sdb.close();
  }

  #checkpointIfDue(): void {
    const { sdb, cluster } = this.#context;
    if (!sdb.isLeader || this.#isCheckpointing) return;
    if (hasCorruptCheckpoint(cluster)) sdb.requestCheckpoint();
    if (!sdb.checkpointDue) return;
    this.#isCheckpointing = true;
    void this.#checkpoint().finally(() => (this.#isCheckpointing = false));
  }

  async #retry(): Promise<void> {
    const { sender, logger } = this.#context;
    try {
      await sender.retry();
    } catch (error) {
      logger.debug(
        'MND',
        () => `the next master sends vnodes what they lack: ${errorMessageOf(error)}`,
      );
    }
  }

  /**
   * Removes the confirmed changes from the vgroups' queues and has all mnodes write a checkpoint,
   * which keeps the unconfirmed ones. Does nothing while a queue awaits renumbering. Failures are
   * logged.
   */
  async #checkpoint(): Promise<void> {
    const { sdb, sender, logger } = this.#context;
    try {
      const trims = sender.trims();
      if (trims !== undefined) await sdb.checkpoint(trims);
    } catch (error) {
      logger.error('SDB', `checkpoint failed: ${errorMessageOf(error)}`);
    }
  }
}

function wrongLogin(user: string, what: 'password' | 'token'): TaosError {
  return new TaosError(ErrorCode.RPC_AUTH_FAILURE, undefined, {
    detail: `there is no user ${user} with this ${what}`,
  });
}

function foundingDnode({ id, endPoint }: DnodeInfo, created: number): DnodeState {
  return { id, endPoint, created, role: 0, isDropping: false, hasJoined: true };
}

/** A session for lookups that name their database. */
const internal: Session = { user: ROOT_USER, db: undefined, timezone: 'UTC', dialect: 2 };
