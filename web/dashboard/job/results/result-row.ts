import type { Result } from '../../../sdk/types.ts';

export interface ResultRow {
  readonly result: Result;
  readonly input: unknown;
}
