// Records each change of RATES, so that usage statements keep the rates of their time. The site does
// this, because a submitter must not choose its own prices.
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';
import {
  rateHistorySchema,
  type RateHistory,
  type Rates,
} from '../web/kernel/protocol/operator/price-schema.ts';
import { readFileIfExists } from './operator/operator-files.ts';
import { makePrivateFolder, writeFileAtomically } from './owned-files.ts';

/** Enough for a change on every day that a statement is kept. */
const periodsMax = 500;

interface RateFiles {
  readonly file: string;
  /** Is continued if `file` does not exist yet. */
  readonly earlier?: string;
}

/** In a store's folder, the history is part of its backups. */
export function rateFiles(
  storeFolder: string | undefined,
  port: number,
  { XDG_DATA_HOME, LOCALAPPDATA }: Readonly<Record<string, string | undefined>>,
): RateFiles {
  const data = XDG_DATA_HOME || LOCALAPPDATA || join(homedir(), '.local', 'share');
  const file = join(data, 'lull', 'rates', `${port}.json`);
  return storeFolder === undefined
    ? { file }
    : { file: join(storeFolder, 'rates.json'), earlier: file };
}

/** Never rejects, since a site must also run on a read-only disk. A damaged file is left as it is. */
export async function recordRates(
  { file, earlier }: RateFiles,
  rates: Rates | null,
  nowMs: number,
  warn: (message: string) => void,
): Promise<RateHistory> {
  // The first rates also apply to statements from before there was a history.
  let history: RateHistory = [{ since: 0, rates }];
  try {
    const own = await readFileIfExists(file);
    const text = own ?? (earlier === undefined ? undefined : await readFileIfExists(earlier));
    if (text !== undefined) history = v.parse(rateHistorySchema, JSON.parse(text));
    const last = history.at(-1);
    if (!isDeepStrictEqual(last?.rates, rates))
      history = [...history, { since: Math.max(nowMs, last?.since ?? 0), rates }].slice(
        -periodsMax,
      );
    else if (own !== undefined) return history;
    makePrivateFolder(dirname(file));
    await writeFileAtomically(file, `${JSON.stringify(history, null, 2)}\n`);
  } catch (error) {
    if (history.some((period) => period.rates !== null))
      warn(
        `The history of RATES in ${file} cannot be updated, so statements may show other rates than those of their time: ${(error as Error).message}`,
      );
  }
  return history;
}
