/** Error responses of the server. */

/** An error response: TDengine's code and message, and TDnode's detail. */
export class Refusal extends Error {
  override readonly name = 'Refusal';
  readonly code: number;
  readonly detail: string;
  /** Zero-based offset in the statement, if known. */
  readonly position: number | undefined;

  constructor(code: number, text: string, detail: string) {
    super(text);
    const place = / \(at (\d+)\)$/u.exec(detail);
    this.code = code;
    this.detail = place === null ? detail : detail.slice(0, place.index);
    this.position = place === null ? undefined : Number(place[1]);
  }
}

/** Error codes of authentication failures. */
const STRANGER: ReadonlySet<number> = new Set([3, 0x0350, 4357]);

/** Whether the user has to log in again. */
export function isLoginOver(error: unknown): boolean {
  return error instanceof Refusal && STRANGER.has(error.code);
}

/** Parses a response whose status is not 200. */
export async function refusalOf(answer: Response): Promise<Refusal> {
  const text = await answer.text();
  const detail = (answer.headers.get('X-Taos-Detail') ?? '').replaceAll(
    /\\u([\da-f]{4})/gu,
    (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)),
  );
  try {
    const { code, desc } = JSON.parse(text) as { code: number; desc: string };
    return new Refusal(code, desc, detail);
  } catch {
    return new Refusal(answer.status, text.slice(0, 200) || answer.statusText, detail);
  }
}

/** Returns a displayable message for any thrown value. */
export function sentenceOf(error: unknown): string {
  if (error instanceof Refusal)
    return error.detail === '' ? error.message : `${error.message}: ${error.detail}`;
  return error instanceof Error ? error.message : String(error);
}
