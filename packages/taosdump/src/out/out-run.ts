/** What the parts of a dump out share. */
import type { OutCommand } from '../arguments.ts';
import type { DumpFolder, Manifest } from '../format/manifest.ts';
import type { Progress } from '../report/progress.ts';
import type { DumpSource } from '../source/dump-source.ts';

/** What a dump out stands on. */
export interface OutRun {
  readonly source: DumpSource;
  readonly command: OutCommand;
  readonly folder: DumpFolder;
  readonly manifest: Manifest;
  readonly progress: Progress;
  readonly say: (line: string) => void;
}
