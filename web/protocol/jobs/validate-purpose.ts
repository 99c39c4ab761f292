// Validates a job's `purpose` option.
import { purposeCharsMax } from '../limits.ts';

export const purposeLinkForm = /^https:\/\/[^\s"'<>]+$/;
export const purposeLinkCharsMax = 500;

/** Whether this is `{ text, link? }` and nothing else. */
export function isPurpose(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  const { text, link, ...rest } = value as Readonly<Record<string, unknown>>;
  const isLink =
    typeof link === 'string' && link.length <= purposeLinkCharsMax && purposeLinkForm.test(link);
  return (
    typeof text === 'string' &&
    text !== '' &&
    text.length <= purposeCharsMax &&
    (link === undefined || isLink) &&
    Object.keys(rest).length === 0
  );
}
