// Asks a question at the terminal itself, because standard input may carry the job's items.
import { openSync } from 'node:fs';
import { addAbortSignal } from 'node:stream';
import { ReadStream } from 'node:tty';
import { sanitizeForTerminal } from '../output/sanitize.ts';

/** Undefined if there is no terminal. Anything but a yes is a no. @throws if `signal` aborts */
export async function confirm(question: string, signal: AbortSignal): Promise<boolean | undefined> {
  const terminal = process.stderr.isTTY ? openTerminal() : undefined;
  if (terminal === undefined) return undefined;
  process.stderr.write(`lull: ${sanitizeForTerminal(question)} [y/N] `);
  // A terminal delivers whole lines.
  for await (const line of addAbortSignal(signal, terminal))
    return /^y(es)?$/i.test(String(line).trim());
  return false;
}

function openTerminal(): ReadStream | undefined {
  try {
    return new ReadStream(openSync(process.platform === 'win32' ? '//./CONIN$' : '/dev/tty', 'r+'));
  } catch {
    return undefined;
  }
}
