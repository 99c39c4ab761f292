// Runs in the terminal's page, beside /sdk.js: what the command line asks for.
import { parseJson } from '../kernel/lib/exact-json.ts';
import { hasEnded } from '../kernel/lib/job-ends.ts';
import { parseJsonForPython } from '../text/python-json.ts';
import type { AppSettings } from '../sdk/app-types.ts';
import type { Net } from '../sdk/remote/net.ts';
import type { Inputs, Job, JobSpec } from '../sdk/types.ts';
import type { CallCommand, OwnerAction } from './app-arguments.ts';
import type { FileRef } from './given-files.ts';
import { allApps, callLines, type Answered } from './page-apps.ts';
import { offer, sdkOf, statusOf, type Status } from './page-calls.ts';
import { inputsMax, lineOf, Reading, type Output, type ReadingForm } from './page-results.ts';
import type { Given } from './source.ts';
import type { Usage, UsageOptions } from '../sdk/usage-types.ts';

/** What a job is, but for its items. */
export interface StartSpec extends Omit<JobSpec, 'shared' | 'packages' | 'programs' | 'inputs' | 'signal' | 'expiresAt'> {
  readonly code: string;
  /** `args` as it was written. */
  readonly argsJson?: string;
  readonly shared?: Readonly<Record<string, FileRef>>;
  readonly packages?: readonly FileRef[];
  readonly programs?: Readonly<Record<string, FileRef>>;
}

/** One for each page. */
class TerminalPage {
  #net: Net | undefined;
  #job: Job | undefined;
  #reading: Reading | undefined;
  readonly #waiting = new AbortController();
  #numericNames: ReadonlySet<string> | undefined;
  #parseJson = parseJson;
  readonly #files: File[] = [];
  /** Of the table that was given. */
  #columns: readonly string[] | undefined;

  async connect(url: string, identity: string): Promise<void> {
    this.#net = await (await sdkOf(url)).connect(url, { identity });
  }

  /** Takes over what was put into the page's field for files. */
  async takeFiles(): Promise<void> {
    this.#files.push(...document.querySelector('input')!.files!);
  }

  /** Answers when the job was handed over. */
  async begin({ shared, packages, programs, argsJson, ...spec }: StartSpec, given: Given): Promise<string> {
    if (spec.runtime === 'python' && this.#connected().encodedValues) this.#parseJson = parseJsonForPython;
    this.#job = this.#connected().map(spec.code, this.#inputsOf(given), {
      ...spec,
      ...(argsJson !== undefined && { args: this.#parseJson(argsJson) }),
      ...(shared && { shared: this.#filesOf(shared) }),
      ...(packages && { packages: packages.map((ref) => this.#fileOf(ref)) }),
      ...(programs && { programs: this.#filesOf(programs) }),
    });
    if ('table' in given) this.#columns = given.columns;
    await this.#job.ready;
    return this.#job.id;
  }

  async append(given: Given): Promise<void> {
    await this.#begun().append(this.#inputsOf(given));
  }

  async endInput(): Promise<void> {
    await this.#begun().close();
  }

  async find(id: string): Promise<void> {
    this.#job = await this.#connected().find(id);
  }

  /** What has come since the last time: waits for something. */
  async next(form: ReadingForm, withFiles: boolean, formulaGuard = true): Promise<Output> {
    this.#reading ??= new Reading(this.#begun(), form, {
      withFiles,
      formulaGuard,
      stopWaiting: this.#waiting.signal,
      columns: this.#columns,
    });
    return this.#reading.take();
  }

  /** From now on `next` returns the results that exist, and then ends. */
  async stopWaiting(): Promise<void> {
    this.#waiting.abort();
  }

  /** Whether donors still hold parts. After a pause they commit the items they have finished, and release the rest. */
  async hasClaims(): Promise<boolean> {
    return (await this.#begun().overview()).spans.some(({ state }) => state === 'claimed');
  }

  /** Whether this item's number is the name of a different item, as in `::: 1 2 3`. */
  async isNameOfAnother(index: number): Promise<boolean> {
    this.#numericNames ??= await numericNamesOf(this.#begun());
    return this.#numericNames.has(String(index));
  }

  async reducesInPython(): Promise<boolean> {
    const { runtime, reduce } = await this.#begun().source();
    return runtime === 'python' && reduce !== null;
  }

  async reduced(): Promise<string> {
    return lineOf(await this.#begun().reduced());
  }

  /** Resolves when others keep the job, or it has ended. */
  async untilClosable(): Promise<void> {
    const job = this.#begun();
    const isSo = () => job.closable || hasEnded(job);
    await new Promise<void>((resolve) => {
      const look = () => {
        if (!isSo()) return;
        stop();
        resolve();
      };
      const stop = job.subscribe(look);
      queueMicrotask(look);
    });
  }

  /** A job that has ended stays as it is. */
  async pause(): Promise<void> {
    if (!hasEnded(this.#begun())) await this.#begun().pause();
  }

  async resume(): Promise<void> {
    await this.#begun().resume();
  }

  async cancel(): Promise<void> {
    await this.#begun().cancel();
  }

  usage(options: UsageOptions): Promise<Usage> {
    return this.#connected().usage(options);
  }

  async status(): Promise<Status> {
    return statusOf(this.#begun(), this.#connected());
  }

  /** With `upgrades`, as the next version of that app. */
  async host(
    code: string,
    settings: AppSettings,
    { shared, programs }: Pick<StartSpec, 'shared' | 'programs'>,
    upgrades: string | undefined,
  ): Promise<{ id: string; version: number }> {
    const net = this.#connected();
    const options = {
      ...settings,
      ...(shared && { shared: this.#filesOf(shared) }),
      ...(programs && { programs: this.#filesOf(programs) }),
    };
    if (upgrades === undefined) return { id: (await net.host(code, options)).id, version: 1 };
    return { id: upgrades, ...(await net.app(upgrades).upgrade(code, options)) };
  }

  async callLines(command: CallCommand, lines: readonly string[]): Promise<Answered[]> {
    return callLines(this.#connected(), command, lines);
  }

  /** A line of JSON each. */
  async apps(): Promise<string> {
    const apps = await allApps(this.#connected());
    return (await Promise.all(apps.map((info) => lineOf(info)))).join('');
  }

  /** Answers with what there is to print. */
  async changeApp({ action, id, name }: OwnerAction): Promise<string> {
    const credential = await this.#connected().app(id)[action](name);
    return typeof credential === 'string' ? `${credential}\n` : '';
  }

  #filesOf(named: Readonly<Record<string, FileRef>>): Record<string, File> {
    return Object.fromEntries(Object.entries(named).map(([name, ref]) => [name, this.#fileOf(ref)]));
  }

  #fileOf({ file }: FileRef): File {
    return this.#files[file]!;
  }

  #inputsOf(given: Given): Inputs {
    if ('range' in given) return given;
    if ('lines' in given) {
      const lines = given.lines.split('\n');
      return { items: given.are === 'json' ? lines.map(this.#parseJson) : lines };
    }
    if ('table' in given) return { table: this.#fileOf(given.table), ...given.options };
    const valueOf = (argument: string | FileRef) => (typeof argument === 'string' ? argument : this.#fileOf(argument));
    return {
      items: given.items.map((item) =>
        typeof item === 'string' || isRef(item)
          ? valueOf(item)
          : Object.fromEntries(Object.entries(item).map(([name, argument]) => [name, valueOf(argument)])),
      ),
    };
  }

  #connected(): Net {
    if (this.#net === undefined) throw new Error('not connected');
    return this.#net;
  }

  #begun(): Job {
    if (this.#job === undefined) throw new Error('no job');
    return this.#job;
  }
}

/** The item names that are numbers, other than the item's own. */
async function numericNamesOf(job: Job): Promise<Set<string>> {
  const names = new Set<string>();
  for (let from = 0; from < job.progress.items; from += inputsMax) {
    for (const [at, item] of (await job.inputs(from, inputsMax)).entries()) {
      const name = item instanceof File ? item.name : typeof item === 'string' ? item : '';
      const [, number] = /(?:^|\/)(\d+)\/*$/.exec(name) ?? [];
      if (number !== undefined && number !== String(from + at)) names.add(number);
    }
  }
  return names;
}

const isRef = (item: object): item is FileRef => 'file' in item && typeof item.file === 'number';

export type PageCalls = Pick<TerminalPage, keyof TerminalPage>;

offer(new TerminalPage());
