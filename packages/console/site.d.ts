/** The build output of this package: the page's files, compressed. */
import type { SiteFile } from '@tdnode/common';

export declare const files: readonly SiteFile[];
