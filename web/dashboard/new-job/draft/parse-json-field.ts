import { descriptorOf, type Runtime } from '../../../client/api/runtimes.ts';
import { parseJson } from '../../../kernel/lib/encoding/exact-json.ts';
import { parseJsonForPython } from '../../../data/text/json/python-json.ts';

/** Parses a JSON field of the form. A blank field has the value null. */
export function parseJsonField(
  text: string,
  runtime?: Runtime,
): { value: unknown } | { message: string } {
  if (text.trim() === '') return { value: null };
  try {
    return {
      value: descriptorOf(runtime).values === 'python' ? parseJsonForPython(text) : parseJson(text),
    };
  } catch (error) {
    return { message: error instanceof Error ? error.message : 'the text cannot be parsed.' };
  }
}
