// Handles task.log, console and task.progress. Lines are sent in batches, a few times a second, so
// that they never delay results.
import { logBytesPerPartMax } from '../../web/protocol/limits.ts';
import {
  logCharsMax,
  logEveryMs,
  logLinesMax,
  progressEveryMs,
} from '../../web/protocol/sandbox/frame-messages.ts';
import type { LogLine } from '../../web/protocol/sandbox/sandbox-types.ts';

/**
 * A verbose item keeps its first lines and these last ones, where a program's warnings tend to be.
 */
const tailLines = 3;
const tailLineChars = 300;

export class TaskLog {
  /** How much of `#left` the running item must leave, for its own tail and for later items. */
  readonly #reserved = { lines: 0, chars: 0 };
  #tail: (readonly unknown[])[] = [];
  #omitted = 0;
  #waiting: LogLine[] = [];
  #left = { lines: logLinesMax, chars: logBytesPerPartMax };
  #dropped = 0;
  #sentAt = -Infinity;
  #reportedAt = -Infinity;

  constructor(
    private readonly now: () => number,
    /** Returns the running item's index. */
    private readonly item: () => number,
    private readonly send: (lines: readonly LogLine[]) => void,
  ) {}

  newSpan(): void {
    this.#left = { lines: logLinesMax, chars: logBytesPerPartMax };
  }

  /**
   * An item may use an equal share of what is left, or a quarter if that is more: most items write
   * nothing.
   */
  beginItem(itemsLeft: number): void {
    const others = 1 - 1 / Math.min(itemsLeft, 4);
    this.#reserved.lines = others * this.#left.lines + tailLines + 1;
    this.#reserved.chars =
      others * this.#left.chars + logCharsMax + (tailLines + 1) * tailLineChars;
  }

  endItem(): void {
    this.#reserved.lines = this.#reserved.chars = 0;
    if (this.#tail.length === 0) return;
    if (this.#omitted > 0) this.#add([`(${this.#omitted} more lines: too many to keep)`]);
    for (const parts of this.#tail) this.#add(parts, tailLineChars);
    [this.#tail, this.#omitted] = [[], 0];
  }

  line(parts: readonly unknown[]): void {
    const [left, reserved] = [this.#left, this.#reserved];
    if (reserved.lines === 0 || (left.lines > reserved.lines && left.chars > reserved.chars))
      return this.#add(parts);
    if (this.#tail.push(parts) <= tailLines) return;
    this.#tail.shift();
    this.#omitted++;
  }

  #add(parts: readonly unknown[], charsMax = logCharsMax): void {
    if (this.#left.lines <= 0 || this.#left.chars <= 0) {
      this.#dropped++;
      return;
    }
    const text = parts.map(formatValue).join(' ').slice(0, Math.min(charsMax, this.#left.chars));
    this.#left.lines--;
    this.#left.chars -= text.length;
    this.#waiting.push({ index: this.item(), text });
    this.sendDue();
  }

  /**
   * A line from Lull itself. Thousands of short items may repeat it, so it only ever uses the first
   * quarter of a part's log.
   */
  notice(text: string): void {
    if (this.#left.lines > 0.75 * logLinesMax && this.#left.chars > 0.75 * logBytesPerPartMax)
      this.line([text]);
  }

  /** Sends the queued lines, unless the last batch was sent too recently. */
  sendDue(): void {
    if (this.#waiting.length > 0 && this.now() - this.#sentAt >= logEveryMs) this.send(this.take());
  }

  /** Removes the queued lines, to be sent with the results. */
  take(): readonly LogLine[] {
    if (this.#dropped > 0)
      this.#waiting.push({
        index: this.item(),
        text: `(${this.#dropped} more lines: too many to keep)`,
      });
    this.#dropped = 0;
    const lines = this.#waiting;
    this.#waiting = [];
    this.#sentAt = this.now();
    return lines;
  }

  /** Whether progress may be reported now. */
  mayReport(): boolean {
    const now = this.now();
    if (now - this.#reportedAt < progressEveryMs) return false;
    this.#reportedAt = now;
    return true;
  }
}

function formatValue(value: unknown): string {
  try {
    if (typeof value === 'string') return value;
    if (value instanceof Error) return `${value.name}: ${value.message}`;
    if (typeof value === 'object' && value !== null) return JSON.stringify(value) ?? String(value);
    return String(value);
  } catch {
    return '(something that cannot be shown)';
  }
}

/** A console that writes to the task's log. Methods that only format or measure do nothing. */
export function quietConsole(log: TaskLog): Record<string, (...parts: unknown[]) => void> {
  const write = (...parts: unknown[]) => log.line(parts);
  const silent = () => undefined;
  const console: Record<string, (...parts: unknown[]) => void> = {};
  for (const name of ['log', 'info', 'warn', 'error', 'debug', 'trace', 'dir', 'table'])
    console[name] = write;
  for (const name of [
    'group',
    'groupCollapsed',
    'groupEnd',
    'time',
    'timeEnd',
    'timeLog',
    'count',
    'countReset',
    'clear',
    'timeStamp',
  ])
    console[name] = silent;
  console['assert'] = (holds, ...parts) => {
    if (holds !== true) log.line(['Assertion failed:', ...parts]);
  };
  return console;
}
