// Reports on individual items on standard error: failures, logs, renamed folders and missing
// results. Each kind is bounded.
import { RangeSet } from '../../lib/collections/range-map.ts';
import type { FailedItem, ItemLogs, ResultBatch } from './formatted-result-stream.ts';
import { sanitizeForTerminal } from './sanitize.ts';

const failuresMax = 20;
const renamesMax = 20;
const backupsMax = 5;
const fileNoticesMax = 20;
const logLinesMax = 50;
/** Keeps one verbose item from hiding the warnings of the others. */
const logLinesPerItemMax = 10;
const logLineCharsMax = 500;
const gapsMax = 10;

/** The runtime's own notices are shown however much the items print. */
const isNotice = (line: string) => line.startsWith('Lull: ');

/** Split so that every line gets its item's prefix, and none can pass for a message of Lull's. */
export const logLinesOf = ({ logs }: ItemLogs): string[] =>
  logs.flatMap((entry) =>
    sanitizeForTerminal(entry)
      .replaceAll(/[\u202A-\u202E\u2066-\u2069]/g, '\uFFFD')
      .trimEnd()
      .split(/\r\n|[\r\n]/),
  );

interface ReportOptions {
  readonly say: (message: string) => void;
  readonly nameOf: (index: number) => string | undefined;
  /** The place in the user's source at which a stack trace starts. */
  readonly throwSite?: ((stack: string) => string | undefined) | undefined;
  /** Standard output has the errors and logs already. */
  readonly countsOnly: boolean;
}

export class ItemReport {
  failures = 0;
  refusals = 0;
  readonly #received = new RangeSet();
  /**
   * The runtime's own notices, such as those about the clock, are the same for every item and are
   * shown once.
   */
  readonly #notices = new Set<string>();
  #renames = 0;
  #backups = 0;
  #fileNotices = 0;
  #logLines = 0;
  #hasOmittedLogs = false;

  constructor(private readonly options: ReportOptions) {}

  add({ failures, logs, ranges, omissions = [], over }: ResultBatch): void {
    if (over) for (const omission of omissions) this.options.say(omission);
    const { countsOnly } = this.options;
    for (const range of ranges) this.#received.add(...range);
    if (!countsOnly) for (const item of logs) this.#showLogs(item);
    for (const failure of failures)
      if (++this.failures <= failuresMax && !countsOnly) this.#showFailure(failure);
  }

  renamed(index: number, folder: string): void {
    if (++this.#renames <= renamesMax)
      this.#reportItem(
        index,
        `its files are in ${folder}, because its name is taken or is not a valid folder name.`,
      );
  }

  backedUp(index: number, backup: string): void {
    if (++this.#backups <= backupsMax)
      this.#reportItem(index, `it replaces an existing file, which is kept as ${backup}.`);
  }

  quarantined(index: number, path: string, file: string): void {
    if (++this.#fileNotices <= fileNoticesMax)
      this.#reportItem(index, `${path} could be run or loaded here, so it is saved as ${file}.`);
  }

  refused(message: string): void {
    this.refusals++;
    if (++this.#fileNotices <= fileNoticesMax) this.options.say(message);
  }

  /** Reports what was omitted. Returns whether every item had a result. */
  finish(job: string | undefined, items: number): boolean {
    const { say } = this.options;
    if (this.#backups > backupsMax)
      say(`In all, ${this.#backups} existing files were replaced and kept as numbered backups.`);
    if (this.#hasOmittedLogs)
      say(
        `Some log output was omitted: ${job === undefined ? '--full' : `"lull logs ${job}"`} prints it all.`,
      );
    const gaps = [...this.#received.gaps(0, items)];
    if (gaps.length === 0) return true;
    const listed = gaps
      .slice(0, gapsMax)
      .map(([first, end]) => (end - first === 1 ? first : `${first}-${end - 1}`));
    say(
      `No result for ${items - this.#received.size} of ${items} items: ${listed.join(', ')}${gaps.length > gapsMax ? ' and more' : ''}.`,
    );
    return false;
  }

  #showLogs(item: ItemLogs): void {
    const lines = logLinesOf(item).filter((line) => !this.#notices.has(line));
    let room = Math.min(logLinesPerItemMax, logLinesMax - this.#logLines);
    const shown = lines.filter((line) => isNotice(line) || room-- > 0);
    this.#logLines += shown.filter((line) => !isNotice(line)).length;
    this.#hasOmittedLogs ||=
      shown.length < lines.length || shown.some((line) => line.length > logLineCharsMax);
    for (const line of shown) {
      if (isNotice(line)) this.#notices.add(line);
      this.#reportItem(item.index, line.slice(0, logLineCharsMax));
    }
  }

  #showFailure({ index, message, stack }: FailedItem): void {
    const location = this.options.throwSite?.(stack);
    this.#reportItem(index, location === undefined ? message : `${message} (${location})`);
  }

  #reportItem(index: number, message: string): void {
    const name = this.options.nameOf(index);
    this.options.say(`Item ${index}${name === undefined ? '' : `, ${name}`}: ${message}`);
  }
}
