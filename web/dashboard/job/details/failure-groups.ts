// Groups failed items by cause.
import type { Result } from '../../../client/api/types.ts';
import { groupBy } from '../../../kernel/lib/collections/group-by.ts';

export type FailedResult = Extract<Result, { error: unknown }>;

export interface FailureGroup {
  readonly key: string;
  readonly name: string;
  /** The unmodified message of the first item. */
  readonly message: string;
  readonly stack: string;
  readonly items: readonly FailedResult[];
}

/**
 * The grouping key. It ignores numbers and quoted text, which vary between items with the same
 * cause.
 */
export function causeOf({ error }: FailedResult): string {
  const line = /\bat [^\n]*:(\d+):\d+/.exec(error.stack)?.[1] ?? '';
  const message = error.message
    .slice(0, 400)
    .replaceAll(/"[^"]*"|'[^']*'|`[^`]*`|“[^”]*”/g, '…')
    .replaceAll(/-?\d+(?:[.,]\d+)*(?:e[+-]?\d+)?/gi, '#');
  return `${error.name}/${line}/${message}`;
}

/** Largest group first; ties go to the group with the earliest item. */
export function failureGroups(failed: readonly FailedResult[]): FailureGroup[] {
  return [...groupBy(failed, causeOf)]
    .map(([key, items]) => ({
      key,
      name: items[0]!.error.name || 'Error',
      message: items[0]!.error.message,
      stack: items[0]!.error.stack,
      items,
    }))
    .toSorted((a, b) => b.items.length - a.items.length || a.items[0]!.index - b.items[0]!.index);
}
