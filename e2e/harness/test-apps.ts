// Hosts apps for tests and benchmarks. Each function returns the app's id.
import type { Page } from 'playwright';
import type { AppSettings } from '../../web/client/api/app-types.ts';

const list = `export const onCall = (call, state) => (call === 'all' ? state.calls : (state.calls ??= []).push(call));`;

/** Anybody may call it. Every call except 'all' is appended to a list, and returns its position. */
export const hostListApp = (page: Page): Promise<string> =>
  page.evaluate(
    async (code) => (await globalThis.lull.host(code, { name: 'A list', access: 'anybody' })).id,
    list,
  );

export const hostCommandApp = (
  page: Page,
  line: string,
  programs: Readonly<Record<string, Uint8Array>>,
  settings: AppSettings = {},
): Promise<string> =>
  page.evaluate(async ([command, options]) => (await globalThis.lull.host(command, options)).id, [
    line,
    { ...settings, programs },
  ] as const);
