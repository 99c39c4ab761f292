import type { Result } from '../../../client/api/types.ts';

export interface ResultRow {
  readonly result: Result;
  readonly input: unknown;
}
