/** The build output of this package: the page's files, compressed. */

/** A file of the page. */
export interface SiteFile {
  /** The URL path. It contains a content hash, except for `/`. */
  readonly path: string;
  readonly type: string;
  /** gzip, as base64. */
  readonly gzip: string;
}

export declare const files: readonly SiteFile[];
