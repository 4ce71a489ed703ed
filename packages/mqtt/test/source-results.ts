/** Waits for what MQTT sources store and report. */
import { until, type ServerClient } from '@tdnode/testkit';
import { expect } from 'vitest';

/** The rows of a result, each as one text; none if the statement fails. */
export async function lines(server: ServerClient, text: string): Promise<string[]> {
  return ((await server.sql(text)).data ?? []).map((row) => row.join(' '));
}

export const untilLines = (server: ServerClient, text: string, expected: unknown[]) =>
  until(async () => expect(await lines(server, text)).toEqual(expected));

export const untilRunning = (server: ServerClient) =>
  untilLines(server, 'select distinct status from information_schema.ins_sources', ['running']);
