/** `taosd -V`: the four lines that TDengine 2.1.2 prints, then TDnode's own release. */
import { releaseName } from '@tdnode/common';
import type { Config } from '@tdnode/common';

const COMPATIBLE_VERSION = '2.0.0.0';

/** Returns the lines that `taosd -V` prints. */
export function versionLines(config: Config): string[] {
  return [
    `community version: ${config.version} compatible_version: ${COMPATIBLE_VERSION}`,
    `gitinfo: ${config.gitinfo}`,
    `gitinfoI: ${config.gitinfoOfInternal}`,
    `buildinfo: ${config.buildinfo}`,
    releaseName,
  ];
}
