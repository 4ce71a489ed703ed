/**
 * Feature levels. A record, change, call, fragment or field declares the level that introduced it,
 * and is used only once all dnodes support that level and the cluster has reached it. Anything
 * without a level exists since `Level.base`. See docs/internals/protocols/levels.md.
 */

/**
 * The level of each feature. The features of one release share a number, which is unrelated to
 * record kinds. A level does not change after its release.
 */
export const Level = {
  /** Release 0.2.0, the first that can run in a cluster with a later one. */
  base: 35,

  // Release 0.3.0
  /** The record that holds a level above the base. */
  levelRecord: 36,
  /** A call for each operation, and fragments in binary. */
  declaredCalls: 36,
  /** A database and its tables in one call to the mnode. */
  lookUp: 36,
  /** Short fragments on the replication connection. */
  forwardedQueries: 36,
  /** The account that pays for a read. */
  accounts: 36,
  /** The rows of many supertables in one fragment. */
  supertablesFragment: 36,
  /** Aggregate states that a vnode sends before its scan ends. */
  aggregatePieces: 36,
  /** A sort with a limit, in vnodes. */
  topRows: 36,
  /** A series fragment can also return the rows without a result. */
  seriesKeepsFrom: 36,
  /** Interpolation in steps of months or local days. */
  calendarInterpolation: 36,
  /** Interpolation that takes the nearer row. */
  nearestInterpolation: 36,
  /** Internal scalar functions, such as `lenient cast`, in vnodes. */
  conversionFunctions: 36,
  /** Aggregates such as `sum distinct` and `corr`, in vnodes. */
  distinctAndPairAggregates: 36,
  /** Views, and function calls in the time zone of their view. */
  views: 36,
  /** Comments on tables and supertables. */
  tableComments: 36,
  /** Tags of type TIMESTAMP. */
  timestampTags: 36,
  /** A list of tables without the child tables. */
  showNormalTables: 36,
  /** Logins with SCRAM. */
  scram: 36,
  /** A revoke also applies to dropped databases. */
  revokeDropped: 36,
  /** A vgroup stays open when its last table is dropped. */
  hiddenVgroups: 36,
  /** `drop dnode` moves dropped databases. */
  movingDropped: 36,
  /** Backups and restores that outlast a change of the mnode leader. */
  storedJobs: 36,
  /** A restore passes on the database's id, and gives tables consecutive uids. */
  restoredIds: 36,
  /** A restore reads and counts the rows that it has copied. */
  restoreDigests: 36,
  /** The check that a replica's WAL continues the archive. */
  archiveProofs: 36,
  /** The mnode leader's backup parameters apply to all dnodes. */
  backupParameters: 36,
  /** The compaction backlog in a vnode's statistics. */
  compactionBacklog: 36,
  /** The retained WAL in statistics and status reports. */
  retainedLog: 36,
  /** Feed positions that name the history of their offset. */
  feedHistories: 36,
  /** Events between the rows of the feed. */
  feedEvents: 36,
  /** Deletes that withdraw results of a continuous query. */
  retractions: 36,
  /** The definitions and assignments of sources and pipes. */
  transfers: 36,
  /** What pipes read, send and store. */
  pipes: 36,

  // Release 0.4.0
  /** Data disks and silent engines in a dnode's reports, and leaders' versions in the responses. */
  diskHealth: 37,
  /** The replica count of the monitor's database follows the mnodes. */
  monitorReplicas: 37,
  /** Deletes and tag changes have an id, so that a retry runs once. */
  changeIds: 37,
  /** Submits that replace or erase stored rows. */
  corrections: 37,
  /** A series is found by its current tags, and vnodes check those of a write. */
  seriesByTags: 37,
  /** Tables, supertables and databases can be renamed. */
  renames: 37,
  /** What a target knows of its inflows, pausing and dropping them, and tokens limited to one. */
  inflows: 37,
  /** Rollups and their state tables. */
  rollups: 37,
  /** Zones, drained dnodes, chosen leaders, and the time that counts towards a repair. */
  dnodeMarks: 37,
  /** The mnode stores what the sources of continuous queries have lost, and what they must keep. */
  streamSources: 37,
  /** `increase` takes a tolerance and a limit. */
  counterTolerance: 37,
  /** The functions behind `cols()`, in vnodes. */
  cols: 37,
  /** Schemas whose rows have more than 16 KiB. */
  wideRows: 37,
  /** Vnodes report the disk use of each supertable. */
  diskUsage: 37,
  /** An alert rule can be paused. */
  pausedAlerts: 37,
  /** A WAL archive has an end for each vgroup, and a restored vgroup can replace a lost one. */
  vgroupRestores: 37,
  /** The database option `vgroups`. */
  vgroupsOption: 37,
  /** Rules for duplicate timestamps in a write, counts of discarded rows, and an altered `update`. */
  duplicateRules: 37,
  /** A column's stored rows may have a narrower number type than its schema. */
  widenedColumns: 37,
  /** Pipes know their copies by id, keep the differences that checks find, and can be repaired. */
  pipeIds: 37,
  /** The database option `expire_tables`, and the table option `ttl`. */
  tableExpiry: 37,
  /** Reads hide expired rows, and the mnode orders their removal after a grace period. */
  retentionCutoff: 37,
  /** A source's client id is stored, it can be altered, and a drop ends its session. */
  sourceSessions: 37,
  /** Joins in parentheses in stored statements. */
  enclosedJoins: 37,
  /** The mnode stores the cluster's settings. */
  clusterSettings: 37,
  /** Stored statements in the dialects of PostgreSQL, and its functions in vnodes. */
  postgresDialect: 37,
  /** Queries keep their place in the admission queues of other dnodes. */
  admission: 37,

  // Release 0.5.0
  /** Databases are spread by their size and writes, which vnodes report. */
  spreading: 38,
  /** The result of an mnode's statement can have a warning. */
  statementWarnings: 38,
  /** Integers of up to 32 bits have their whole range. Earlier releases may turn an extreme into NULL. */
  integerExtremes: 38,
  /** A column of 64-bit integers can become DOUBLE. */
  wideToDouble: 38,
  /** Dnodes report broken links and stalls, and leaders avoid them. */
  leaderFitness: 38,
  /** Caches are used only under a lease, so a rename can do without a silent dnode. */
  cacheLeases: 38,
  /** A replica verifies its files on request, before another one is given up. */
  verifiedCopies: 38,
  /** A rollup can name every function that its states serve, such as `var_pop`. */
  rollupFunctions: 38,
  /** A rollup knows the times that it lacks, gains functions, outlasts an overflow, and follows its base. */
  rollupCoverage: 38,
  /** A user can have the warnings about missing history as errors. */
  missingHistory: 38,
  /** Writers learn of a supertable's own `keep`, and of who reads its older rows. */
  expiredWrites: 38,
  /** A point adds its fields to a stored row that lacks them, also under `update 0`. */
  completingPoints: 38,
  /** Segment files of format 3, in which nanosecond times are integers. */
  segmentTicks: 38,
  /** A scan for an asof or window join knows the times of the other side. */
  nearRows: 38,
  /** Engines and HTTP workers have their own connections to those of other dnodes. */
  threadLinks: 38,
  /** Stored means serve `sum`, and stored sums serve `avg`. */
  sharedStates: 38,
  /** Vnodes compute group keys such as `hour(ts)` for the states of a rollup. */
  rollupKeys: 38,
  /** Rollups of `increase` and `twa`. */
  rollupCounters: 38,
  /** A fragment converts its database's times to a finer precision. */
  mixedPrecisions: 38,
  /** Deletes, updates and dropped columns can be undone. */
  undo: 38,
  /** Grants on tables and by tags, the right `insert`, and tokens with rights of their own. */
  tableGrants: 38,
  /** The defaults for clients, such as `sqlDialect`, can be cluster settings. */
  clientDefaults: 38,
  /** Users and stored statements in dialect 3.3. */
  recordedDialect: 38,
  /** Streams with a trigger, with other windows than intervals, or with keys, columns, tags and table names of their own. */
  streamForms: 38,
  /** A move keeps the vnode that it has replaced until the reads that run there have ended. */
  runningReads: 38,

  // Release 0.6.0
  /** Partial states tell a sum of opposite infinities from no sum, and `spread` keeps 64 bits. */
  exactStates: 39,
  /** Vnodes run the operators of a plan that keep tables apart. */
  planParts: 39,
  /** Selects plan from cached metadata, under leases that the mnode recalls. */
  readLeases: 39,
  /** The mnode knows which tag values each vgroup may have. */
  tagDirectory: 39,
  /** A split chooses its tables by their bytes and recent writes. */
  tableLoads: 39,
  /** Dnodes report their disks' bytes by purpose, and the mnode orders what a shortage gives up. */
  diskAccounts: 39,
  /** An undo log replaces links with the deleted rows, and a snapshot sends a linked file once. */
  undoExtracts: 39,
  /** Each sealed undo file has a receipt, which reveals its loss. */
  undoReceipts: 39,
  /** Any replica can serve an undo. */
  undoReplicas: 39,
  /** The feed tells pipes of a column or tag whose drop was undone. */
  returnedColumns: 39,
  /** The mnode records which rows of a change have not returned, and finds the last change of a user. */
  undoProgress: 39,
  /** Every leader carries the values of dropped columns through an `update`. */
  carriedColumns: 39,
  /** A new continuous query by table has columns for an aliased `tbname` or tag. */
  streamAliases: 39,
  /** An undo ends the losses that its delete has caused in continuous queries. */
  undoneLosses: 39,
  /** The feed tells a continuous query of the rows that a new tag value moves. */
  streamRetags: 39,
  /** A continuous query's losses have the uids and tags of their tables. */
  partitionLosses: 39,
  /** The mnode knows whose results each result table of a continuous query has. */
  resultOwners: 39,
  /** A pipe can delete from a dropped copy. */
  droppedDeletes: 39,
  /** A supertable's schema can be locked against the changes that writes make. */
  schemaLocks: 39,
  /** The mnode counts and limits the tables that each user creates, and dnodes count their writes. */
  userUsage: 39,
  /** `drop tables` drops child tables in batches, as one change that `undo` takes back. */
  batchedDrops: 39,
  /** A purge rewrites only the files concerned, and vnodes free the space of purged tables unasked. */
  targetedPurges: 39,
  /** A vgroup's marks have the time of its last split. */
  splitTimes: 39,
  /** A split copies only the tables that move. */
  partialSplits: 39,
  /** A group of a submit may have rows of several supertables. */
  sharedGroups: 39,
  /** A forwarded fragment serves several vgroups, and their results share a frame. */
  sharedFragments: 39,
  /** A stored statement may have `pivot`, and `last_row` with a filter. */
  pivot: 39,
  /** A view can read its tables with the rights of its reader. */
  invokerViews: 39,
  /** A restore can copy the grants of the original. */
  restoredGrants: 39,

  // Release 0.7.0
  /** A vgroup's tag set is used only if it covers every tag change of the vnode. */
  tagHistories: 40,
  /** A large batch of mnode records spans several WAL records. */
  batchParts: 40,
  /** The records that open and close a carrier name its dropped database, instead of listing its tables. */
  carrierRecords: 40,
  /** A restore logs its tables ahead, and adds them to their database with one small record. */
  stagedTables: 40,
  /** A seed gets the list of its tables in pieces. */
  seedPieces: 40,
  /** Segment files with strings have format 4. */
  sortedStrings: 40,
  /** The read leases on the mnode leader's host end with its Raft lease, so no successor waits for them. */
  leaderLeases: 40,
  /** One change that can be undone may cover several supertables. */
  sharedChanges: 40,
  /** The undo of `drop tables` merges each table's successor into it. */
  mergedSuccessors: 40,
  /** The mnode notes that a user has changed something which `undo` does not take back. */
  unlistedStatements: 40,
  /** A stored statement may have a `lateral` subquery. */
  lateralJoins: 40,
  /** Vnodes are told where the order of an aggregate's groups does not matter. */
  freeOrder: 40,
  /** Vnodes compute `rate` for groups of several tables. */
  seriesRates: 40,
  /** Vnodes compute `time_bucket` with a zone so that a repeated hour stays two. */
  zonedBuckets: 40,
  /** Stored statements may name the options of buckets, and give `locf` and `interpolate` theirs. */
  namedArguments: 40,
  /** Distinct values are sent in binary, and the repeated values of a percentile with their counts. */
  typedStates: 40,
  /** For `explain analyze`, a part reports the rows, times and spills of its operators. */
  measuredParts: 40,
  /** The mnode's checkpoint has format 2, which keeps the tables in files of pages. */
  pagedCheckpoints: 40,
  /** The children of a supertable that is undropped under another name are renamed in steps. */
  stagedUndrops: 40,
  /** System tables get a database's tables from the mnode in pages. */
  tablePages: 40,
  /** Dnodes report the memory of their tables, and the mnode refuses those that would not fit. */
  tableMemory: 40,
  /** The recalculation after an undrop names the tables that are back. */
  returnedTables: 40,
  /** Each disk reports its own minimum of free space, which by default depends on its size. */
  diskMinimums: 40,
  /** A supertable's tags may have more than 16 KiB, and it may have the tag for further labels. */
  wideTags: 40,
  /** Vnodes compute `histogram_quantile`. */
  bucketQuantiles: 40,
  /** The database option `max_size`. */
  sizeLimits: 40,

  // Release 0.8.0
  /** A cut of `max_size` spares the windows that are being loaded, and pipes can ask what it has taken. */
  measuredCuts: 41,
  /** A backup has a `serial`, so its order does not depend on clocks. */
  backupSerials: 41,
  /** The merge of a successor can take its copies back, and moves the states of rollups too. */
  exactMerges: 41,
  /** Vnodes compute `label_value`. */
  labelValues: 41,
  /**
   * A cluster setting that nobody has set is stored as such, so it follows its default. There are
   * the settings `driverDialect` and `defaultPasswordFrom`.
   */
  unsetSettings: 41,
  /** A submit's mark can have a write id, by which a vnode recognizes a retry. */
  writeIds: 41,
  /** Vnodes compute `as double`. */
  integersAsDoubles: 41,
  /** Vnodes compute `irate` for each series of a group. */
  seriesInstantRates: 41,
  /** Vnodes compute `stored as`. */
  storedCasts: 41,
  /** The states of `rate`, `irate` and variances have all digits of 64-bit integers. */
  wideStates: 41,
  /** A query can start a watch on a vnode's tables, or rely on one. */
  tableWatches: 41,
  /** Stored statements, sources and grants have been migrated, and no leader stores older forms. */
  migratedForms: 41,
} as const;

/**
 * The lowest level at which this build runs, which is that of the last release. Older state is
 * migrated to it before anything is served, so no code needs to check for it.
 */
export const OLDEST_LEVEL = 40;

/** The release that introduced `OLDEST_LEVEL`, for messages that ask for an upgrade. */
export const OLDEST_RELEASE = '0.7.0';

/** The highest level that this build supports. */
export const BUILD_LEVEL: number = Math.max(...Object.values(Level));

/**
 * Returns the `version` of a status report, such as `2.1.2.0+36`, which ends with the highest level
 * that the dnode accepts.
 */
export function versionWithLevel(version: string, maxLevel = BUILD_LEVEL): string {
  return `${version}+${Math.min(BUILD_LEVEL, maxLevel)}`;
}

/** Returns the level in a reported version. That of a release before 0.8.0 has none in a greeting. */
export function levelOfVersion(reported: string): number {
  return Number(/\+(\d+)$/.exec(reported)?.[1] ?? 0);
}

/** What an operator can do with a cluster below `OLDEST_LEVEL`. */
export const WAYS_TO_UPGRADE = `either upgrade to ${OLDEST_RELEASE} first, until the metric tdnode_feature_level is ${OLDEST_LEVEL}, or stop all dnodes and then start them with this release`;

/** Reads the cluster's level from the byte in which a dnode publishes it to all its threads. */
export function sharedLevel(buffer: SharedArrayBuffer): () => number {
  const cell = new Uint8Array(buffer);
  return () => Math.max(OLDEST_LEVEL, Atomics.load(cell, 0));
}
