import { inLargestUnit } from '../model/format.ts';
import { faultsEn } from './faults.ts';
import { durationEn } from './duration.ts';
import { importEn } from './import.ts';
import { operationsEn } from './operations.ts';
import { startEn } from './start.ts';
import { transfersEn } from './transfers.ts';

function vnodes(ids: readonly number[]): string {
  return `${ids.length === 1 ? 'vnode' : 'vnodes'} ${ids.join(', ')}`;
}

function counted(count: string, noun: string): string {
  return `${count} ${noun}${count === '1' ? '' : 's'}`;
}

/** The English UI strings. Their type defines what every other dictionary must contain. */
export const en = {
  language: 'English',
  title: 'TDnode',
  pages: {
    cluster: 'Cluster',
    query: 'Query',
    health: 'Health',
    alerts: 'Alerts',
    streams: operationsEn.streams.title,
    balance: 'Balance',
    recovery: 'Recovery',
    import: 'Import',
    people: 'Users',
  },
  login: {
    user: 'User',
    password: 'Password',
    enter: 'Log in',
    leave: 'Log out',
    wrong: 'Wrong user or password.',
    over: 'The session has expired. Please log in again.',
    first: 'On a new cluster, log in as root with the password taosdata.',
  },
  theme: { light: 'Light', dark: 'Dark', switch: 'Light or dark' },
  zone: {
    label: 'Time zone',
    help: 'Times are shown in this zone, and times in SQL and imports are read in it.',
    browser: 'This browser',
    server: 'The server',
    others: 'Other zones',
  },
  skip: 'Skip to content',
  ...faultsEn,
  ...startEn,
  connection: {
    waiting: 'Connecting …',
    stale: 'Out of date: the connection is lost.',
    noMaster: (why: string) => `The cluster’s state is out of date: ${why}`,
    defaultPassword:
      'This dnode is open to the network, and root has the default password. Change it, or set listenHost to localhost.',
    lost: 'No connection to this dnode. Showing the last known state and retrying.',
  },
  run: 'Run',
  cancel: 'Cancel',
  close: 'Close',
  copy: 'Copy',
  copied: 'Copied',
  asSql: 'This statement will run:',
  asStatements: 'These statements will run:',
  cluster: {
    calm: (vnodes: number, dnodes: number) =>
      `${vnodes} ${vnodes === 1 ? 'vnode' : 'vnodes'} on ${dnodes} ${dnodes === 1 ? 'dnode' : 'dnodes'}`,
    moving: (count: number) => `${count} ${count === 1 ? 'vnode is' : 'vnodes are'} moving`,
    offline: (count: number) => `${count} ${count === 1 ? 'dnode is' : 'dnodes are'} offline`,
    degraded: (count: number) => `${count} ${count === 1 ? 'dnode is' : 'dnodes are'} degraded`,
    empty: (dnodes: number) => counted(String(dnodes), 'dnode'),
    ownData: 'log (monitoring)',
    vnodes: (count: number) => (count === 1 ? 'vnode' : 'vnodes'),
    sizeBy: 'Tile size',
    tables: 'Tables',
    bytes: 'Bytes',
    cpu: 'CPU',
    memory: 'Memory',
    disk: 'Disk',
    rowsPerSecond: 'rows/s',
    addDnode: 'Add a dnode',
    addDnodeHelp:
      'Start taosd on the other host with firstEp set to a dnode of this cluster, then enter its end point here.',
    endPoint: 'End point',
    dropDnode: 'Remove from the cluster',
    dropDnodeHelp:
      'Its vnodes move to the other dnodes first. Leave taosd running there until it disappears from this page. It can rejoin only with an empty data folder.',
    giveUp: (vgroup: string) => `Drop vgroup ${vgroup}`,
    giveUpHelp:
      'All tables and rows of this vgroup will be lost permanently, unless the host returns first.',
    inZone: (zone: string) => `zone ${zone}`,
    drained: 'drained',
    mnodeLeader: 'mnode, master',
    mnodeFollower: 'mnode',
    noVariables: (why: string) => `Could not read the cluster’s parameters: ${why}`,
    noVnodes: 'No vnodes',
    log: 'Events',
    nothing: 'No events yet. Vnode moves, dnode status changes and new masters appear here.',
    roles: {
      master: 'master',
      slave: 'slave',
      syncing: 'catching up',
      unsynced: 'not in sync',
      offline: 'offline',
    },
    vnode: (vgId: number) => `vnode ${vgId}`,
    arriving: (percent: number, left: string) =>
      `arriving, ${percent} %${left === '' ? '' : `, ${left} left`}`,
    tableCount: (count: string) => `${count} tables`,
    leaving: 'leaving',
    lag: (versions: string) => `${versions} versions behind`,
    damaged: (what: string) => `damaged (${what})`,
    move: 'Move …',
    moveVnode: (vgId: number) => `Move vnode ${vgId}`,
    moveHelp: 'Reads and writes continue during the move.',
    moveTo: 'To',
  },
  /** `subject`: a parameter, port or number; `other`: a dnode that is ready. */
  advice: {
    silent: (_subject: string, _other: string) =>
      'It has stopped reporting. Its taosd has exited or the network is down: check its log and start it.',
    neverCame: (_subject: string, other: string) =>
      `It has never reported. Start taosd there, with “firstEp ${other}” in its taos.cfg.`,
    newMaster: (_subject: string, _other: string) =>
      'The new mnode master is waiting for its first report.',
    version: (_subject: string, _other: string) =>
      'It runs a different version from the cluster. Install the same version there.',
    otherData: (_subject: string, _other: string) =>
      'It has the data of a dnode that was removed. Move the content of its dataDir away and start it again.',
    otherCluster: (_subject: string, other: string) =>
      `It has created its own cluster. Set “firstEp ${other}” in its taos.cfg and restart it. If it has user data, it stays out, and its log names that data.`,
    clock: (_subject: string, _other: string) =>
      'Its clock differs from the cluster’s. Synchronize both hosts with NTP.',
    parameter: (subject: string, _other: string) =>
      `${subject} in its taos.cfg differs from the cluster’s. Make them the same and restart it.`,
    port: (subject: string, _other: string) =>
      `Port ${subject} there cannot be reached, so it gets no data. Open it in the firewall.`,
    diskFull: (_subject: string, _other: string) =>
      'A data disk is full, so the replicas on it store no rows. Free space, or drop data.',
    diskDown: (_subject: string, _other: string) =>
      'A data disk fails or does not respond. Check the host’s kernel log. The replicas return when the disk does.',
    engine: (_subject: string, _other: string) =>
      'A thread that runs its vnodes does not respond. Check its log, and restart it if this lasts.',
    lostVgroup: (subject: string, _other: string) =>
      `Its dataDir lacks the only copy of vgroup ${subject}. Put the disk back and restart it, or give up those tables with “drop vgroup ${subject}”.`,
    onlyCopy: (subject: string, _other: string) =>
      `It cannot be emptied: the only copy of vgroup ${subject} is there. Start it, or drop the vgroup.`,
    noMaster: (subject: string, _other: string) =>
      `It cannot be emptied: vgroup ${subject} has no master. Start the dnodes of its other replicas.`,
    noRoom: (subject: string, _other: string) =>
      `It cannot be emptied: no other dnode can take vgroup ${subject}. Add one, or lower the database’s replica.`,
    leaving: (subject: string, _other: string) => `${subject} vnodes still have to move away.`,
    unknown: (subject: string, _other: string) => subject,
  },
  placement: {
    title: 'Where new tables go',
    rule: (least: number, limit: number, step: number) =>
      `A database starts with one vnode. When that has ${least} tables, the next is created, up to ${limit}. Then all are filled in turn, ${step} tables at a time.`,
    tables: 'Tables in a new database',
    today: (least: number) => `Now, minTablesPerVnode ${least}`,
    other: (least: number) => `With minTablesPerVnode ${least}`,
    how: (least: number) =>
      `Run “alter cluster minTablesPerVnode ${least}” and “alter cluster tableIncStepPerVnode ${least}”. Tables that exist stay where they are. A database created with the option “vgroups” spreads its tables evenly without these.`,
  },
  happened: {
    copying: (ids: readonly number[], from: string, to: string) =>
      `${vnodes(ids)} started moving from ${from} to ${to}`,
    copied: (ids: readonly number[], to: string) => `${to} has a copy of ${vnodes(ids)}`,
    moved: (ids: readonly number[], from: string, to: string) =>
      `${vnodes(ids)} left ${from}, ${to} has ${ids.length === 1 ? 'it' : 'them'}`,
    master: (ids: readonly number[], to: string) => `${to} is master of ${vnodes(ids)} now`,
    joined: (dnode: string) => `${dnode} joined the cluster`,
    online: (dnode: string) => `${dnode} is ready`,
    offline: (dnode: string, reason: string) => `${dnode} is offline: ${reason}`,
    degraded: (dnode: string, reason: string) => `${dnode} is degraded: ${reason}`,
    dropping: (dnode: string) => `${dnode} is being dropped`,
    gone: (dnode: string) => `${dnode} left the cluster`,
    created: (db: string) => `database ${db} was created`,
    dropped: (db: string) => `database ${db} was dropped`,
  },
  query: {
    editor: 'SQL statement',
    run: 'Run',
    stop: 'Cancel',
    hint: 'Ctrl + Enter runs the statement under the cursor, or all that are selected.',
    running: 'Running …',
    rows: (count: string) => counted(count, 'row'),
    discarded: (count: string) =>
      ` ${counted(count, 'row')} discarded because the timestamp exists; “insert or replace” overwrites.`,
    changed: (count: string) => `Done. ${counted(count, 'row')} affected.`,
    cancelled: 'Cancelled; the server has stopped too.',
    databases: 'Databases',
    newest: 'Latest rows',
    findTable: 'Find a table or view',
    noTable: 'None found.',
    noData: 'No data yet.',
    firstSteps: 'First steps',
    showMore: 'Show more',
    view: 'view',
    tableCount: (count: string) => counted(count, 'table'),
    firstRows: 'First rows',
    drop: 'Drop …',
    overTime: 'Over time',
    howMuch: 'Row count',
    inMemory: 'in memory',
    holds: (rows: string, size: string, days: string) =>
      `${rows} rows, ${size}, kept for ${days} days`,
    change: 'Change …',
    optionsOf: (db: string) => `Database ${db}`,
    optionsHelp: 'Reads and writes continue. Rows older than the retention period are deleted.',
    options: {
      keep: 'Retention in days',
      replica: 'Replicas',
      quorum: 'Replicas that must acknowledge a write',
      blocks: 'Write buffer, in blocks per vnode',
      cachelast: 'Last-row cache (0 none, 1 rows, 2 values, 3 both)',
      comp: 'Compression (0 none, 1, 2 strong)',
    },
    sheets: 'Open statements',
    newSheet: 'New tab',
    emptySheet: 'New',
    closeSheet: (title: string) => `Close ${title}`,
    save: 'Save',
    isSaved: 'Saved',
    saveHelp:
      'Saves the text in this browser, under History. A comment on the first line becomes its name.',
    saved: 'Saved',
    range: 'Time',
    last: (ms: number) => {
      const [amount, unit] = inLargestUnit(ms);
      return amount === 1 ? `Last ${unit}` : `Last ${amount} ${unit}s`;
    },
    dialect: 'SQL dialect',
    defaultDialect: 'Default dialect',
    dialectNumber: (dialect: number) => `Dialect ${dialect}`,
    refresh: 'Refresh',
    noRefresh: 'No refresh',
    every: (seconds: number) => (seconds === 60 ? 'Every minute' : `Every ${seconds} s`),
    children: 'child tables',
    tag: 'tag',
    filter: 'Name or tag',
    history: 'History',
    answer: 'Result',
    table: 'Table',
    chart: 'Chart',
    copy: 'Copy',
    copied: 'Copied',
    exporting: (rows: string) => `Cancel export (${rows} rows)`,
    noChart: 'A chart needs several rows with a time and a number, or a single number.',
    moreLines: (drawn: number, all: string) => `Only the first ${drawn} of ${all} lines are drawn.`,
    hiddenRows: (rows: string) =>
      `Not drawn: ${counted(rows, 'row')} with the time of another row in the same line. Choose or select a column that tells them apart.`,
    noTags: (why: string) => `Could not find out which columns are tags: ${why}`,
    linesBy: 'One line per',
    emptyRange: 'No rows in this time range.',
    findRows: 'Go to the table’s rows',
    noOtherRange: 'The table is empty or has a gap here, or other conditions exclude its rows.',
    steps: 'Statements',
    notRun: 'Not run',
    currentDb: (db: string) => `Database: ${db}`,
    cut: {
      server: (rows: string) =>
        `The server truncates results after ${rows} rows (restfulRowLimit in taos.cfg).`,
      page: (rows: string) =>
        `The result is truncated; this page keeps the first ${rows} rows (100 MB).`,
    },
  },
  typedRange: {
    open: 'Custom range …',
    title: 'Time range',
    from: 'From',
    to: 'To',
    help: (zone: string) =>
      `For example “2026-03-01”, “2026-03-01 14:30” or “now-3h” (units: s, m, h, d, w). Times are in ${zone}, and the end is not included.`,
    invalid: (text: string) => `“${text}” is not a valid time.`,
    reversed: 'The end must be after the start.',
    apply: 'Apply',
  },
  live: {
    start: 'Live',
    help: 'Shows the rows of this select as they are written.',
    stop: 'Stop',
    stopped: 'Stopped',
    newest: (rows: string) => `showing the newest ${rows}`,
    usage: 'Expected: subscribe topic <name> [from earliest | from latest]',
    database:
      'The tables of a database have different columns. Subscribe to a select, or to the topic of a supertable.',
    ended: 'The server has closed the subscription.',
  },
  ...operationsEn,
  transfers: transfersEn,
  health: {
    running: 'Running queries',
    noQueries: 'No queries are running.',
    kill: 'Kill query',
    slow: 'Slowest queries of the last day',
    noSlow: 'None took longer than a second.',
    statements: 'Statements through this dnode, last 30 seconds',
    noStatements: 'None yet.',
    all: 'statements/s here',
    selects: '95 % of queries here',
    kind: 'Kind',
    perSecond: 'per second',
    half: 'median',
    failed: 'failed',
    user: 'User',
    time: 'Time taken',
    when: 'When',
    program: 'Program',
    address: 'Address',
    lastAccess: 'Last seen',
    backlog: 'waiting for compaction here',
    memory: 'Memory of this dnode',
    part: 'Part',
    used: 'Used',
    limit: 'Limit',
    parts: {
      total: 'Total',
      memtables: 'Memtables',
      caches: 'Caches',
      queries: 'Queries',
      buffers: 'Requests and sessions',
      writes: 'Waiting writes',
      other: 'Runtime and tables',
    },
    connections: 'Connections',
    end: 'Close connection',
    events: 'Events',
    level: 'Level',
    levels: { 1: 'error', 2: 'warning', 4: 'information' },
    where: 'Dnode',
    event: 'Event',
    noLog:
      'Slow queries and events are kept while monitor is 1 in taos.cfg, and are shown to users who see the database log.',
  },
  diskUsage: {
    title: 'Disk use',
    help: (most: number) =>
      `Up to ${most}, largest first, without the WAL. Shares of blocks with several supertables are estimated.`,
    owner: 'Supertable or rollup',
    rows: 'Rows in files',
    unflushedRows: 'Rows in memory',
    bytes: 'One copy',
    sharedBytes: 'Of that, estimated',
    replicatedBytes: 'Times replicas',
    share: 'Share',
    rollup: (name: string, source: string) =>
      source === '' ? `${name} (rollup)` : `${name} (rollup of ${source})`,
    normalTables: 'All normal tables',
    droppedTables: 'Dropped or moved tables',
    missing: (vgroups: number, why: string) =>
      `Incomplete: ${counted(String(vgroups), 'vgroup')} did not answer (${why}).`,
    none: 'This database has no rows yet.',
  },
  balance: {
    noDatabases: 'There is no database that this user can access.',
    noVgroups: 'This database has no tables yet.',
    dnodes: 'Dnodes',
    vgroups: 'Vgroups',
    size: 'Size',
    unflushed: (rows: string) => `${counted(rows, 'row')} in memory`,
    onDnodes: 'On dnodes',
    rate: 'Rows/s written',
    skew: 'Skew',
    skewHelp: 'Skew is the load divided by the mean: 1.00 is even.',
    plan: 'Plan',
    step: 'Step',
    split: (parts: number, dnodes: string) => `Split into ${parts} vgroups, new on ${dnodes}`,
    move: (from: string, to: string) => `Move from dnode ${from} to dnode ${to}`,
    noSteps: 'No split or move is needed.',
    start: 'Balance …',
    startFor: (db: string) => `Balance database ${db}`,
    startHelp:
      'A background job recomputes the plan from the current load and carries it out. Split vgroups cannot be merged again.',
    onlySuper: 'Only a superuser can carry out the plan.',
  },
  jobs: {
    title: 'Jobs',
    none: 'None. Balancing, splits, backups and restores appear here.',
    state: 'State',
    states: { waiting: 'waiting', running: 'running', done: 'done', failed: 'failed' },
    progress: 'Progress',
    kill: 'Kill job',
    killHelp: 'The job stops. Steps that it has completed are not undone.',
  },
  /** `name`: a kind and a name, such as "table d.t". */
  recovery: {
    kinds: { database: 'database', stable: 'supertable', table: 'table', tsma: 'rollup' },
    titles: {
      drop: (name: string) => `Drop ${name}`,
      undrop: (name: string) => `Undrop ${name}`,
      purge: (name: string) => `Purge ${name}`,
    },
    undrop: 'Undrop',
    purge: 'Purge',
    purgeAll: 'Purge all',
    undo: 'Undo',
    grace: (ms: number) => `You can undo this within ${durationEn(ms)} (dropGrace).`,
    noGrace: 'This cannot be undone, because dropGrace is 0.',
    graceUnknown:
      'You can undo this within dropGrace, one day by default. If dropGrace is 0, it cannot be undone.',
    undropHelp: 'It returns with its data. Enter another name if this one is in use.',
    purgeHelp:
      'The data of every dropped object with this name is deleted permanently. This cannot be undone.',
    purgeAllHelp:
      'The data of all dropped databases, supertables and tables is deleted permanently. This cannot be undone.',
    wasDropped: (name: string, until: string) =>
      `Dropped ${name}. You can undo this until ${until}.`,
    undone: (name: string) => `Restored ${name}.`,
    undoFailed: (name: string, why: string) => `Could not restore ${name}: ${why}`,
    lookupFailed: (why: string) => `Could not check whether the drop can be undone: ${why}`,
    dropped: 'Dropped objects',
    nothingDropped: 'None. Dropped databases and tables stay here until dropGrace has passed.',
    newestOnly: (count: number) => `The newest ${count}; “show dropped” lists more.`,
    older: 'Undrop the newer one first.',
    kind: 'Kind',
    name: 'Name',
    droppedAt: 'Dropped',
    purgeAt: 'Kept until',
  },
  removal: {
    title: 'Run this statement?',
    dropView: (name: string) => `Drop view ${name}`,
    dropTables: (count: number) => `Drop ${count} tables`,
    delete: (table: string) => `Delete rows of ${table}`,
    update: (table: string) => `Overwrite values in ${table}`,
    dropColumn: (name: string, table: string) => `Drop column ${name} of ${table}`,
    dropTag: (name: string, table: string) => `Drop tag ${name} of ${table}`,
    keep: (name: string) => `Change the retention of ${name}`,
    keepHelp:
      'A longer retention brings the rows back within dropGrace (a day by default), unless a disk is full. After that, only a backup can.',
    final: 'This cannot be undone.',
    onlyBackup: 'This cannot be undone. Only a backup can bring the data back.',
    split: 'Split vgroups cannot be merged again.',
    counting: 'Counting …',
    countFailed: (why: string) => `Could not count what this removes: ${why}`,
    counts: {
      drop: (count: string) => `${counted(count, 'row')} will be dropped.`,
      purge: (count: string) => `${counted(count, 'table')} will be deleted with all rows.`,
      delete: (count: string) => `${counted(count, 'row')} will be deleted.`,
      update: (count: string) => `${counted(count, 'row')} will be updated.`,
      updateTags: (count: string) => `The tags of ${counted(count, 'table')} will be updated.`,
      dropColumn: (count: string) => `${counted(count, 'row')} will lose a value.`,
      dropTag: (count: string) => `${counted(count, 'table')} will lose a value.`,
      keep: (count: string) => `${counted(count, 'row')} older than that will be deleted.`,
    },
  },
  dropEffects: {
    checking: 'Checking what depends on it …',
    failed: (why: string) => `Could not check what depends on it: ${why}`,
    none: 'No view, rule or other stored statement is affected.',
    blocks: 'Must be dropped first',
    broken: 'Will stop working',
    copies: 'Will drop the copy in another cluster',
    dropped: 'Will be dropped with it',
    hidden: (owner: string) => `a statement of ${owner} that you may not see`,
    kinds: {
      stream: 'continuous query',
      tsma: 'rollup',
      topic: 'topic',
      alert: 'alert rule',
      source: 'source',
      pipe: 'pipe',
      view: 'view',
    },
  },
  /** `ids`: the vgroups concerned, of `all` in the database. */
  availability: {
    title: 'Availability',
    headline: (count: number) =>
      `${count} ${count === 1 ? 'database is' : 'databases are'} unavailable`,
    unavailable: (db: string) =>
      `${db} is unavailable: reads and writes of some or all tables fail.`,
    electing: (db: string) => `${db} is waiting for a master.`,
    readOnly: (db: string) => `${db} refuses writes: fewer replicas are in sync than its quorum.`,
    missing: (db: string) => `${db} has replicas that are missing or not in sync.`,
    lastCopy: (db: string) => `${db} is down to one copy in sync.`,
    vgroups: (ids: readonly number[], all: number) =>
      `Vgroups affected: ${ids.length} of ${all} (ID ${ids.join(', ')}).`,
    single: (dbs: readonly string[]) =>
      `Only one copy (replica 1): ${dbs.join(', ')}. Such data is unavailable while its dnode is down, and lost if its disk fails. With three dnodes, run “alter database … replica 3 quorum 2”.`,
  },
  people: {
    users: 'Users',
    user: 'User',
    add: 'Add a user',
    name: 'Name',
    password: 'New password',
    right: 'Privilege',
    since: 'Since',
    change: 'Change password',
    changeHelp: 'Programs and pages that use the old password have to log in again.',
    drop: 'Remove user',
    privileges: {
      super: 'super',
      granted: 'per database',
      read: 'read',
      readable: 'read',
      write: 'write',
      writable: 'read and write',
      all: 'read and write',
    },
    internal: 'Built in; cannot log in.',
    rights: 'Privileges',
    database: 'Database',
    grant: 'Grant a privilege',
    grantHelp: 'Once a user has a per-database privilege, only the listed privileges apply.',
    revoke: 'Revoke',
    tokens: 'Tokens',
    token: 'Token',
    noTokens:
      'None. A token is a login for one program and can be revoked without changing the password.',
    addToken: 'Create a token',
    tokenHelp: 'The token is shown only once.',
    days: 'Days until it expires',
    until: 'Until',
    dropToken: 'Drop token',
  },
  import: importEn,
};

/** The shape of a dictionary. */
export type Words = typeof en;
