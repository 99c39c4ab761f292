// Parses a line that the user typed as a call to an app.
import { parseJson } from '../../lib/encoding/exact-json.ts';

/**
 * A compiled program gets the line itself. A JavaScript app gets the parsed value if the line is
 * JSON.
 */
export function parseAppCall(line: string, runtime: string): unknown {
  if (runtime !== 'js') return line;
  try {
    return parseJson(line);
  } catch {
    return line;
  }
}
