import type { OutCommand } from '../arguments.ts';
import type { DumpFolder, Manifest } from '../format/manifest.ts';
import type { Progress } from '../report/progress.ts';
import type { DumpSource } from '../source/dump-source.ts';

/** The state shared by the workers of a dump. */
export interface OutRun {
  readonly source: DumpSource;
  readonly command: OutCommand;
  readonly folder: DumpFolder;
  readonly manifest: Manifest;
  readonly progress: Progress;
  readonly say: (line: string) => void;
}
