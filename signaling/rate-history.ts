// Records each change of RATES, so that usage statements keep the rates of their time. The site
// does this, because a submitter must not choose its own prices.
import { randomUUID } from 'node:crypto';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';
import {
  rateHistorySchema,
  type RateHistory,
  type Rates,
} from '../web/protocol/operator/price-schema.ts';
import { readFileIfExists } from './operator/operator-files.ts';
import { makePrivateFolder, writeFileAtomically } from './owned-files.ts';

/** The history has room for a change of rates on every day that a statement is kept. */
const periodsMax = 500;

interface RateFiles {
  readonly file: string;
  /** The file whose history is continued if `file` does not exist yet. */
  readonly fallback?: string;
}

/**
 * Returns where the history is kept. A store's folder is preferred, so that its backups include the
 * history.
 */
export function rateFiles(
  storeFolder: string | undefined,
  port: number,
  { XDG_DATA_HOME, LOCALAPPDATA }: Readonly<Record<string, string | undefined>>,
): RateFiles {
  const data = XDG_DATA_HOME || LOCALAPPDATA || join(homedir(), '.local', 'share');
  const file = join(data, 'lull', 'rates', `${port}.json`);
  return storeFolder === undefined
    ? { file }
    : { file: join(storeFolder, 'rates.json'), fallback: file };
}

/**
 * Adds changed rates to the history, and returns it. Never rejects, since a site must also run on a
 * read-only disk. A damaged file is left as it is.
 */
export async function recordRates(
  { file, fallback }: RateFiles,
  rates: Rates | null,
  nowMs: number,
  warn: (message: string) => void,
): Promise<RateHistory> {
  // The first rates also apply to statements from before there was a history.
  let history: RateHistory = [{ since: 0, rates }];
  try {
    const own = await readFileIfExists(file);
    const text = own ?? (fallback === undefined ? undefined : await readFileIfExists(fallback));
    if (text !== undefined) history = v.parse(rateHistorySchema, JSON.parse(text));
    const stored = history;
    const copy = fallback && (await copyFileOf(file, dirname(fallback)));
    if (copy) history = await continuedBy(copy, history).catch(() => history);
    const last = history.at(-1);
    if (!isDeepStrictEqual(last?.rates, rates))
      history = [...history, { since: Math.max(nowMs, last?.since ?? 0), rates }].slice(
        -periodsMax,
      );
    if (own !== undefined && history === stored) return history;
    await save(file, history);
    // A service may be unable to write outside its store.
    if (copy && history.length > 1) await save(copy, history).catch(() => undefined);
  } catch (error) {
    if (history.some((period) => period.rates !== null))
      warn(
        `The history of RATES in ${file} cannot be updated, so statements may show other rates than those of their time: ${(error as Error).message}`,
      );
  }
  return history;
}

async function save(file: string, history: RateHistory): Promise<void> {
  makePrivateFolder(dirname(file));
  await writeFileAtomically(file, `${JSON.stringify(history, null, 2)}\n`);
}

/**
 * Returns the path of the history's copy outside the store, which is named by the store's id. The
 * copy is needed because a restored backup lacks the later changes.
 */
async function copyFileOf(file: string, folder: string): Promise<string> {
  const idFile = join(dirname(file), 'rates-id.json');
  let id = (await readFileIfExists(idFile))?.match(/[\da-f-]{36}/)?.[0];
  if (id === undefined) {
    makePrivateFolder(dirname(file));
    id = randomUUID();
    await writeFileAtomically(idFile, JSON.stringify(id));
  }
  return join(folder, `${id}.json`);
}

async function continuedBy(copy: string, history: RateHistory): Promise<RateHistory> {
  const other = v.parse(rateHistorySchema, JSON.parse((await readFileIfExists(copy)) ?? '[]'));
  const at = other.findIndex((period) => isDeepStrictEqual(period, history.at(-1)));
  return at < 0 || at === other.length - 1 ? history : [...history, ...other.slice(at + 1)];
}
