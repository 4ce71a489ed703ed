export { Cable } from './cable.ts';
export { LocalCluster, startCluster, startDnode, type ClusterOptions } from './cluster.ts';
export {
  DirectServer,
  closeAndCopy,
  allRowsOf,
  copyFiles,
  openWithTables,
  putVnodeBack,
  rowsOf,
} from './direct-server.ts';
export type { LocalDnode } from './local-dnode.ts';
export { waitForLog } from './wait-for-log.ts';
export { ManualRest } from './manual-rest.ts';
export { SqlScript } from './sql-script.ts';
export { moment } from './moment.ts';
export { SOUND_LINK, type LinkState } from './passage.ts';
export type { Settings } from '@tdnode/launch';
