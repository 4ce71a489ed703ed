/** Reads the files that a job names. */
import { readFileSync } from 'node:fs';
import { TextEncodingError, decodeText, type DecodeOptions } from '@tdnode/common';
import { JobError } from './job-error.ts';

/** The bytes of a file; throws JobError. */
export function readBytes(file: string): Uint8Array {
  try {
    return readFileSync(file);
  } catch (error) {
    throw new JobError(`${file} cannot be read: ${(error as Error).message}`);
  }
}

/** The text of a file in UTF-8 or UTF-16, or in the named encoding; throws JobError. */
export function readText(file: string, options: DecodeOptions): string {
  try {
    return decodeText(readBytes(file), options);
  } catch (error) {
    if (!(error instanceof TextEncodingError)) throw error;
    throw encodingError(file, error.message);
  }
}

/** The error for a file that is not in the expected encoding. */
export function encodingError(file: string, problem: string): JobError {
  return new JobError(
    `${file}: ${problem}; save the file as UTF-8, or name its encoding, such as --encoding gbk`,
  );
}
