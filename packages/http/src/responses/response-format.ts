/** Selects the JSON response format of a REST request. */
import type { IncomingMessage } from 'node:http';
import { withTdengine3Code, type Compatibility, type TaosError } from '@tdnode/common';
import { isTdengine3Driver } from '../requests/drivers.ts';

/** The response format of TDengine 2.1.2 or of TDengine 3. */
export type ResponseFormat = 2 | 3;

/** The value of `restfulDialect`. */
export type ResponseFormatChoice = 'auto' | '2' | '3';

/** The settings that choose the format of responses. */
export interface FormatSettings {
  /** restfulDialect. Default: auto. */
  readonly responseFormat?: ResponseFormatChoice;
  /** compatibleWith. Default: 2. */
  readonly compatibility?: Compatibility;
}

/** An error with the code that clients of TDengine 3's formats expect. */
export function asExpected(error: TaosError, { compatibility }: FormatSettings): TaosError {
  return compatibility?.hasTdengine3Codes === true ? withTdengine3Code(error) : error;
}

/**
 * Returns the response format for a request. Its `response_format` overrides `choice`. With
 * `auto`, it is 3 for recognized TDengine 3 clients.
 */
export function responseFormatOf(
  request: Pick<IncomingMessage, 'headers' | 'url'>,
  choice: ResponseFormatChoice = 'auto',
): ResponseFormat {
  const { url = '' } = request;
  const requested = url.includes('response_format=')
    ? /[?&]response_format=([23])(?:&|$)/u.exec(url)
    : null;
  if (requested !== null) return requested[1] === '3' ? 3 : 2;
  if (choice !== 'auto') return choice === '3' ? 3 : 2;
  return isTdengine3Driver(request) ? 3 : 2;
}
