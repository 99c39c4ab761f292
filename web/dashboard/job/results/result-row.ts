import type { Result } from '../../../api/types.ts';

export interface ResultRow {
  readonly result: Result;
  readonly input: unknown;
}
