/** A complete dump, opened for reading. */
import path from 'node:path';
import { DumpError } from '../dump-error.ts';
import { DumpFolder, type FileRecord, type Manifest } from './manifest.ts';

/** The manifest and the list of files. */
export class Dump {
  readonly folder: DumpFolder;
  readonly manifest: Manifest;
  readonly records: readonly FileRecord[];
  /**
   * Files that were accepted despite a checksum mismatch, because of a known defect in their
   * writer.
   */
  readonly unconfirmedFiles = new Set<string>();

  /** Throws DumpError unless the folder holds a complete dump. */
  constructor(folder: string) {
    this.folder = new DumpFolder(folder);
    const manifest = this.folder.readManifest();
    if (manifest === undefined) throw new DumpError(`${folder} holds no dump: no manifest.json`);
    if (manifest.ended === undefined)
      throw new DumpError(
        `the dump in ${folder} is incomplete; repeat the dump command to resume it`,
      );
    this.manifest = manifest;
    this.records = this.folder.readProgress();
    const { files = this.records.length } = manifest;
    if (files !== this.records.length)
      throw new DumpError(
        `${path.join(folder, 'progress.jsonl')} is damaged: it lists ${this.records.length} files, the dump had ${files}`,
      );
  }

  pathOf({ file }: Pick<FileRecord, 'file'>): string {
    return path.join(this.folder.path, file);
  }

  /** One warning for each of `unconfirmedFiles`. */
  get warnings(): string[] {
    return [...this.unconfirmedFiles].map(
      (file) =>
        `${file} has the right row counts, but its checksums cannot be confirmed: the taosdump that wrote it did not keep the sign of zero, and rounded FLOAT tags`,
    );
  }
}
