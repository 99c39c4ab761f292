// Groups failed items by cause.
import { isDescribedError, type DescribedError } from '../../../client/api/failures.ts';
import type { ItemFailure, Result } from '../../../client/api/types.ts';
import { formatInline } from '../../../data/text/format.ts';
import { groupBy } from '../../../lib/collections/group-by.ts';
import { inPageTerms } from '../../formatting/page-terms.ts';

export type FailedResult = Extract<Result, { error: unknown }>;

export interface FailureGroup {
  readonly key: string;
  readonly name: string;
  /** The unmodified message of the first item. */
  readonly message: string;
  /** The text lists the error's stack, its other fields and its causes. */
  readonly details: string;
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

function detailsOf(failure: ItemFailure): string {
  const { input: _, stack, ...error } = failure;
  const shown = stack.startsWith('Traceback') ? stack.slice(-4_000) : stack.slice(0, 4_000);
  return [...(shown === '' ? [] : [shown]), ...fieldLinesOf(error)].join('\n');
}

function fieldLinesOf({
  name: _name,
  message: _message,
  ...fields
}: Partial<DescribedError>): string[] {
  return Object.entries(fields).flatMap(([key, value]) =>
    Array.isArray(value) && value.some(isDescribedError)
      ? value.flatMap((one, at) => linesOf(`${key}[${at}]`, one))
      : linesOf(key, value),
  );
}

function linesOf(label: string, value: unknown): string[] {
  if (!isDescribedError(value)) return [`${label}: ${formatInline(value, 300)}`];
  const { stack, ...error } = value;
  // Only Chromium starts a stack with the message.
  const frames = stack.split('\n').filter((line) => /:\d+:\d+\)?$/.test(line));
  return [
    `${label}: ${error['name'] as string}: ${error['message'] as string}`,
    ...[...frames, ...fieldLinesOf(error)].map((line) => `  ${line}`),
  ];
}

/** Largest group first; ties go to the group with the earliest item. */
export function failureGroups(failed: readonly FailedResult[]): FailureGroup[] {
  return [...groupBy(failed, causeOf)]
    .map(([key, items]) => ({
      key,
      name: items[0]!.error.name || 'Error',
      message: inPageTerms(items[0]!.error.message),
      details: detailsOf(items[0]!.error),
      items,
    }))
    .toSorted((a, b) => b.items.length - a.items.length || a.items[0]!.index - b.items[0]!.index);
}
