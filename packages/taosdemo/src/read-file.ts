/** Reads the files that a job names. */
import { readFileSync } from 'node:fs';
import { TextEncodingError, decodeText } from '@tdnode/common';
import { JobError } from './job-error.ts';

/** The bytes of a file; throws JobError. */
export function readBytes(file: string): Uint8Array {
  try {
    return readFileSync(file);
  } catch (error) {
    throw new JobError(`${file} cannot be read: ${(error as Error).message}`);
  }
}

/** The text of a file in UTF-8, or in the encoding that is named or marked; throws JobError. */
export function readText(file: string, encoding: string | undefined): string {
  try {
    return decodeText(readBytes(file), encoding);
  } catch (error) {
    if (!(error instanceof TextEncodingError)) throw error;
    throw new JobError(
      `${file}: ${error.message}; save the file as UTF-8, or name its encoding, such as --encoding gbk`,
    );
  }
}
