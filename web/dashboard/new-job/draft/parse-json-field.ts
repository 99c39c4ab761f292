import { descriptorOf, type Runtime } from '../../../client/api/runtimes.ts';
import { parseJson } from '../../../lib/encoding/exact-json.ts';
import {
  fromEditable,
  hasPlaceholders,
  type StoredValues,
} from '../../../data/text/json/editable-json.ts';
import { parseJsonForPython } from '../../../data/text/json/python-json.ts';

/** Parses a JSON field of the form. A blank field has the value null. */
export function parseJsonField(
  text: string,
  runtime?: Runtime,
  stored?: StoredValues,
): { value: unknown } | { message: string } {
  try {
    if (stored && Object.hasOwn(stored, text)) return { value: fromEditable(text, stored) };
    if (text.trim() === '') return { value: null };
    const value = (descriptorOf(runtime).values === 'python' ? parseJsonForPython : parseJson)(
      text,
    );
    return { value: stored && hasPlaceholders(text) ? fromEditable(text, stored) : value };
  } catch (error) {
    return { message: error instanceof Error ? error.message : 'the text cannot be parsed.' };
  }
}
