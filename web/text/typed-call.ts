import { parseJson } from '../kernel/lib/exact-json.ts';

/** The call that a typed line stands for. A compiled program gets the line itself; JavaScript gets the value if the line is JSON. */
export function typedCall(line: string, runtime: string): unknown {
  if (runtime !== 'js') return line;
  try {
    return parseJson(line);
  } catch {
    return line;
  }
}
