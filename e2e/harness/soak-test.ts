import { test } from 'vitest';
import { sized } from './soak-size.ts';

type DefineTest = (name: string, run: () => Promise<void> | void, timeoutMs?: number) => void;

/** Defines a long variant of what other unit tests show, which only `npm run soak` runs. */
export const soakTest = sized<DefineTest>({ ci: () => undefined, soak: test });
