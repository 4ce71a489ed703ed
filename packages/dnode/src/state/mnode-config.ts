/** Derives the mnode's settings from taos.cfg. */
import { openTarget } from '@tdnode/backup-store';
import { ReloadableRemotes, compatibilityOf, defaultDbOptions, type Config } from '@tdnode/common';
import type { MnodeConfig } from '@tdnode/mnode';

/** Returns the mnode's directory within dataDir. */
export function mnodeFolder({ dataDir }: Config): string {
  return `${dataDir}/mnode`;
}

/** Extracts the mnode's parameters from the configuration and converts their units. */
export function mnodeConfig(config: Config, remotes = new ReloadableRemotes(config)): MnodeConfig {
  const password = process.env['TDNODE_ROOT_PASSWORD'] ?? '';
  const { replicatesByDefault, fsyncFollowsWal } = compatibilityOf(config.compatibleWith);
  return {
    placement: {
      maxVgroupsPerDb: config.maxVgroupsPerDb,
      minTablesPerVnode: config.minTablesPerVnode,
      tableIncStepPerVnode: config.tableIncStepPerVnode,
      maxTablesPerVnode: config.maxTablesPerVnode,
    },
    dbDefaults: defaultDbOptions(config),
    raisesDefaults: {
      replica: replicatesByDefault && config.unset.includes('replica'),
      quorum: replicatesByDefault && config.unset.includes('quorum'),
    },
    fsyncFollowsWal: fsyncFollowsWal && config.unset.includes('fsync'),
    cluster: {
      numOfMnodes: config.numOfMnodes,
      balance: config.balance,
      mnodeEqualVnodeNum: config.mnodeEqualVnodeNum,
      offlineThreshold: config.offlineThreshold,
      statusInterval: config.statusInterval,
      maxTablesPerVnode: config.maxTablesPerVnode,
      maxVgroupsPerDb: config.maxVgroupsPerDb,
      arbitrator: config.arbitrator,
      timezone: config.timezone,
    },
    adjustMaster: config.adjustMaster === 1,
    autoSplit: config.autoSplit === 1,
    newUserPrivilege: config.newUserPrivilege as MnodeConfig['newUserPrivilege'],
    repairDelayMs: config.repairDelay * 1000,
    dropGraceMs: config.dropGrace * 1000,
    splitGraceMs: config.splitGrace * 1000,
    feedKeep: { ms: config.feedKeep * 1000, bytes: config.feedMaxSize * 1024 ** 2 },
    remoteNames: (parameter) => remotes.of(parameter).map(({ name }) => name),
    backup: {
      openTarget: () => openTarget(config, process.env),
      bytesPerSecond: config.backupRate * 1024 ** 2,
      intervalMs: config.backupInterval * 1000,
      keepMs: config.backupKeep * 1000,
      walIntervalMs: config.backupWal * config.backupWalInterval * 1000,
    },
    ...(password !== '' && { firstPassword: password }),
    maxFeatureLevel: config.maxFeatureLevel,
    version: config.version,
  };
}
