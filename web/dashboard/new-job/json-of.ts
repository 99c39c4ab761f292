import { descriptorOf, type Runtime } from '../../api/runtimes.ts';
import { parseJson } from '../../kernel/lib/exact-json.ts';
import { parseJsonForPython } from '../../text/python-json.ts';

/** What is written as JSON; null where nothing is. */
export function jsonOf(text: string, runtime?: Runtime): { value: unknown } | { sentence: string } {
  if (text.trim() === '') return { value: null };
  try {
    return { value: descriptorOf(runtime).values === 'python' ? parseJsonForPython(text) : parseJson(text) };
  } catch (error) {
    return { sentence: error instanceof Error ? error.message : 'it cannot be read.' };
  }
}
