// Carries a command out: input in, values out, both at their own pace.
import { basename } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { hasEnded } from '../kernel/lib/job-ends.ts';
import { outdatedDonorsReason } from '../kernel/lib/outdated-reason.ts';
import { UsageError, type JobCommand, type StartCommand } from './arguments.ts';
import type { Connection } from './connection.ts';
import { GivenFiles } from './given-files.ts';
import { identityOf, usualPlace } from './identity-file.ts';
import { gatherMs } from './input.ts';
import type { StartSpec } from './in-page.ts';
import { harmless, ItemReport, logLinesOf } from './item-report.ts';
import { OutputError, type Output } from './output.ts';
import type { Status } from './page-calls.ts';
import type { Failure, Piece } from './page-results.ts';
import { comparisonOf, programOf, type Program } from './program.ts';
import { ProgressBar } from './progress-bar.ts';
import { sourceOf, type Batch, type Source } from './source.ts';
import { StallWatch } from './stall-watch.ts';
import { WrittenFiles, type ItemNames } from './written-files.ts';

export const exitCodes = {
  fine: 0,
  failed: 1,
  usage: 2,
  unreachable: 3,
  unwritten: 4,
  hungUp: 129,
  calledOff: 130,
  nobodyReads: 141,
  terminated: 143,
} as const;

/** As the SDK takes it. */
const nameCharsMax = 200;
const drawEveryMs = 500;
/** How long calling a job off, or pausing it, may take before we leave all the same. */
const lastWordMsMax = 5_000;
/** After a signal: how long donors get to commit their finished items, and how long writing the results may take. */
const commitMsMax = 2_000;
const commitPollMs = 100;
const drainMsMax = 20_000;

const pythonReduceRefusal = 'A Python reduce step cannot run in the terminal.';

export interface Surroundings {
  readonly stdin: AsyncIterable<Uint8Array> & { readonly isTTY?: boolean };
  readonly stdout: Pick<Output, 'isTerminal' | 'write'>;
  readonly stderr: NodeJS.WriteStream;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Aborted by SIGINT, SIGTERM or SIGHUP; its reason is the exit code. */
  readonly signal: AbortSignal;
  /** @throws SiteError */
  connect(url: string, identity: string): Promise<Pick<Connection, 'call' | 'give' | 'close'>>;
}

/** Answers with the exit code. @throws UsageError, SiteError, OutputError */
export async function run(command: StartCommand | JobCommand, around: Surroundings): Promise<number> {
  const files = new GivenFiles();
  try {
    const begun: Begun | number | undefined =
      'input' in command ? await Promise.race([prepared(command, around, files), calledOff(around.signal)]) : undefined;
    if (typeof begun === 'number') return begun;
    if (begun?.first.isEmpty === true) return exitCodes.fine;
    const identity = await identityOf(command.identityFile ?? usualPlace(around.env));
    const connection = await around.connect(command.url, identity);
    const terminal = new Terminal(connection, command, around);
    try {
      return begun === undefined ? await terminal.ofJob(command as JobCommand) : await terminal.start(command as StartCommand, begun);
    } finally {
      await connection.close();
    }
  } finally {
    await files.close();
  }
}

/** Resolves with the exit code. */
export const calledOff = (signal: AbortSignal) =>
  new Promise<number>((resolve) => {
    const end = () => resolve(signal.reason as number);
    if (signal.aborted) end();
    else signal.addEventListener('abort', end, { once: true });
  });

/** A job that can begin. */
interface Begun {
  readonly files: GivenFiles;
  readonly program: Program;
  readonly compare: StartSpec['compare'];
  readonly source: Source;
  readonly first: Batch;
}

/** What can be known to be wrong before anybody is troubled is found here. */
async function prepared(command: StartCommand, { stdin, env, stderr }: Surroundings, files: GivenFiles): Promise<Begun> {
  if ('lines' in command.input && command.input.lines === '-' && stdin.isTTY === true)
    throw new UsageError(
      `Which inputs? ${command.kind === 'map' ? 'Name a file, pipe lines in, or give --range' : 'Write them behind :::, or pipe lines in'}.`,
    );
  const program = await programOf(command, files, env);
  if (program.runtime === 'python' && program.reduce !== undefined && !command.detach)
    throw new UsageError(`${pythonReduceRefusal} Leave out --reduce, or add --detach and open the job on the site.`);
  const compare = await comparisonOf(command);
  const warn = (sentence: string) => void stderr.write(`lull: ${sentence}\n`);
  const source = await sourceOf(command.input, stdin, files, command.quiet ? () => undefined : warn, warn);
  return { files, program, compare, source, first: await source.take(sleep(gatherMs(0), undefined, { ref: false })) };
}

const specOf = (command: StartCommand, { program, compare, first }: Begun): StartSpec => {
  const { name, argsJson, itemMs, memoryMiB, failuresMax, seed, priority, redundancy } = command;
  const { runtime, code, reduce, shared, packages, programs } = program;
  // A site of an older release knows less, and takes what it knows.
  return {
    name: name ?? (command.kind === 'run' ? command.code.slice(0, nameCharsMax) : basename(command.code)),
    code,
    ...(runtime !== 'js' && { runtime }),
    ...(reduce !== undefined && { reduce }),
    ...(argsJson !== undefined && { argsJson }),
    ...(Object.keys(shared).length > 0 && { shared }),
    ...(packages.length > 0 && { packages }),
    ...(runtime === 'wasi' && { programs }),
    ...((itemMs ?? memoryMiB) !== undefined && {
      limits: { ...(itemMs !== undefined && { itemMs }), ...(memoryMiB !== undefined && { memoryMiB }) },
    }),
    ...(failuresMax !== undefined && { failuresMax }),
    ...(seed !== undefined && { seed }),
    ...(priority !== undefined && { priority }),
    ...(redundancy !== undefined && { redundancy }),
    ...(compare !== undefined && { compare }),
    ...(!first.last && { open: true }),
  };
};

/** Maps the stack traces in whole results to the user's source files. */
const withPlaces = (piece: Piece, failures: readonly Failure[], { places }: Program): Piece =>
  failures.reduce(
    (text, { stack }) =>
      typeof text === 'string' ? text.replace(JSON.stringify(stack), () => JSON.stringify(places.located(stack))) : text,
    piece,
  );

/** Whether `work` succeeded within the time. */
const succeedsWithin = (ms: number, work: Promise<unknown>): Promise<boolean> =>
  Promise.race([
    work.then(
      () => true,
      () => false,
    ),
    sleep(ms, false, { ref: false }),
  ]);

class Terminal {
  readonly #bar: ProgressBar;
  /** Of the job, when there is one. */
  #id: string | undefined;
  #isFeeding = false;
  #hasWritten = false;
  #hasWarnedOfDonors = false;
  /** What a signal has to wait for. */
  #submitting: Promise<unknown> = Promise.resolve();
  #collecting: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly connection: Pick<Connection, 'call' | 'give'>,
    private readonly command: StartCommand | JobCommand,
    private readonly around: Surroundings,
  ) {
    this.#bar = new ProgressBar(around.stderr, around.stderr.isTTY && !command.quiet);
  }

  /** One value of all is printed, and nothing else. */
  get #reduces(): boolean {
    return 'input' in this.command ? this.command.reduce !== undefined : this.command.reduced;
  }

  async start(command: StartCommand, begun: Begun): Promise<number> {
    const { first, files } = begun;
    this.#isFeeding = !first.last;
    return this.#unlessInterrupted(async () => {
      await this.#hand(files);
      this.around.signal.throwIfAborted();
      const submitting = this.connection.call('begin', specOf(command, begun), first.given).then((id) => (this.#id = id));
      this.#submitting = submitting;
      // Programs of long items are made ready first, which takes a while.
      const id = await this.#drawing(() => submitting);
      this.around.signal.throwIfAborted();
      const { reason } = command.kind === 'run' && !command.quiet ? await this.connection.call('status') : { reason: '' };
      if (reason !== '' && reason !== outdatedDonorsReason) this.#say(reason);
      if (!command.detach && !command.quiet) this.#say(`job ${id}`);
      const feeding = first.last ? Promise.resolve() : this.#feed(begun);
      try {
        if (command.detach) {
          await this.#handOver(feeding);
          await this.#write(`${id}\n`);
          return exitCodes.fine;
        }
        const [exitCode] = await Promise.all([this.#collect(begun), feeding]);
        return exitCode;
      } catch (error) {
        if (!(error instanceof OutputError) || this.around.signal.aborted) throw error;
        return this.#outlive(error, feeding);
      }
    });
  }

  /** The page has all files before it is told of them. */
  async #hand(files: GivenFiles): Promise<void> {
    const paths = files.take();
    if (paths.length > 0) await this.connection.give(paths);
  }

  /** Until the job does without us. */
  async #handOver(feeding: Promise<void>): Promise<void> {
    await feeding;
    await this.#drawing(() => this.connection.call('untilClosable'));
  }

  /** What was computed is not lost with the output. */
  async #outlive({ message, isReaderGone }: OutputError, feeding: Promise<void>): Promise<number> {
    if (isReaderGone && this.#hasWritten) {
      // `| head` has all it wants: nobody is to compute the rest for nothing.
      if (this.#isFeeding) await this.#tell('endInput');
      await this.#tell('pause');
      return exitCodes.nobodyReads;
    }
    this.#say(`${message} The job is kept: "lull results ${this.#id}${this.#reduces ? ' --reduced' : ''}" gives its results.`);
    await this.#handOver(feeding);
    return exitCodes.unwritten;
  }

  async ofJob(command: JobCommand): Promise<number> {
    return this.#unlessInterrupted(async () => {
      await this.connection.call('find', command.id);
      this.#id = command.id;
      switch (command.kind) {
        case 'results':
          if (command.reduced && (await this.connection.call('reducesInPython')))
            throw new UsageError(`${pythonReduceRefusal} Leave out --reduced, or open the job on the site.`);
          if (command.partial) await this.connection.call('stopWaiting');
          else if ((await this.connection.call('status')).state === 'paused')
            this.#say(`The job is paused: "lull resume ${command.id}" lets it go on, and --partial prints what is finished.`);
          return this.#collect();
        case 'logs':
          return this.#printLogs();
        case 'pause':
        case 'resume':
        case 'cancel':
          await this.connection.call(command.kind);
          return exitCodes.fine;
        case 'status': {
          const { others: _, closable: __, ...status } = await this.connection.call('status');
          await this.#write(`${JSON.stringify(status)}\n`);
          return exitCodes.fine;
        }
      }
    });
  }

  /** What arrives after the job has begun is appended to it. */
  async #feed({ source, files }: Begun): Promise<void> {
    const began = performance.now();
    for (let isOver = false; !isOver;) {
      const settled = sleep(gatherMs(performance.now() - began), undefined, { ref: false });
      const { given, isEmpty, last } = await source.take(settled).catch(async (error: unknown) => {
        // Half an input is no input.
        if (!this.around.signal.aborted) await this.#tell('cancel');
        throw error;
      });
      if (this.around.signal.aborted) return;
      await this.#hand(files);
      if (!isEmpty) await this.connection.call('append', given);
      isOver = last;
    }
    await this.connection.call('endInput');
    this.#isFeeding = false;
  }

  /** `begun`: where the job is ours, and we know what it runs. */
  async #collect(begun?: Begun): Promise<number> {
    const writing = this.#drawing(() => this.#writeResults(begun));
    this.#collecting = writing;
    const { state, reason, isComplete, failures } = await writing;
    if (this.around.signal.aborted) return exitCodes.failed;
    if (state !== 'done') this.#say(reason || `The job is ${state}.`);
    else if (failures > 0) this.#say(`${failures} ${failures === 1 ? 'item' : 'items'} failed.`);
    if (state !== 'done' || failures > 0 || !isComplete) return exitCodes.failed;
    if (this.#reduces) await this.#write(await this.connection.call('reduced'));
    return exitCodes.fine;
  }

  async #writeResults(begun: Begun | undefined) {
    const { form, out } = this.command;
    const nameOf = (index: number) => begun?.source.nameOf(index);
    const countsOnly = form === 'full' && !this.#reduces;
    const report = new ItemReport({ say: (message) => this.#say(message), nameOf, program: begun?.program, countsOnly });
    const names: ItemNames = {
      nameOf,
      renamed: (index, folder) => report.renamed(index, folder),
      backedUp: (index, backup) => report.backedUp(index, backup),
      ...(begun === undefined && { isNameOfAnother: (index) => this.connection.call('isNameOfAnother', index) }),
    };
    const written = out === undefined ? undefined : new WrittenFiles(out, names);
    for (let isOver = false; !isOver;) {
      const output = await this.connection.call('next', form, written !== undefined, this.command.formulaGuard);
      const { pieces, failures, files, over } = output;
      isOver = over;
      // After SIGHUP there is no terminal to write to, but --out still gets its files.
      if (!this.#reduces && this.around.signal.reason !== exitCodes.hungUp)
        for (const piece of pieces)
          await this.#write(form === 'full' && begun !== undefined ? withPlaces(piece, failures, begun.program) : piece);
      for (const file of files) await written?.write(file);
      report.add(output);
    }
    const { id, state, reason, progress } = await this.connection.call('status');
    return { state, reason, isComplete: report.finish(id, progress.items), failures: report.failures };
  }

  async #printLogs(): Promise<number> {
    await this.connection.call('stopWaiting');
    for (let isOver = false; !isOver;) {
      const { logs, over } = await this.connection.call('next', 'logs', false);
      isOver = over;
      await this.#write(logs.flatMap((item) => logLinesOf(item).map((line) => `${item.index}\t${line}\n`)).join(''));
    }
    return exitCodes.fine;
  }

  async #unlessInterrupted(work: () => Promise<number>): Promise<number> {
    const { signal } = this.around;
    try {
      const exitCode = await Promise.race([calledOff(signal), work()]);
      if (!signal.aborted) return exitCode;
    } catch (error) {
      if (!signal.aborted) throw error;
    }
    const exitCode = signal.reason as number;
    // A command that only reads a job leaves it running.
    await ('input' in this.command ? this.#stopJob(exitCode === exitCodes.calledOff) : this.#drain());
    this.#bar.clear();
    return exitCode;
  }

  /** Stops the work and writes the finished results. Cancelling deletes them, so it comes last. */
  async #stopJob(cancels: boolean): Promise<void> {
    await succeedsWithin(lastWordMsMax, this.#submitting);
    // A job is announced, and may run, before its submission returns.
    this.#id ??= (await this.#lastStatus())?.id || undefined;
    if (this.#id === undefined) return;
    const isPaused = await this.#tell('pause');
    if (!cancels) {
      if (this.#isFeeding && (await this.#tell('endInput'))) this.#say('The input was cut short: the job has only the items read so far.');
      // Before the results, in case SIGKILL follows.
      this.#say(await this.#howToContinue(this.#id, isPaused));
    }
    await succeedsWithin(commitMsMax, this.#untilCommitted());
    await this.#drain();
    if (cancels) await this.#tell('cancel');
  }

  async #howToContinue(id: string, isPaused: boolean): Promise<string> {
    const { form, out } = this.command;
    const results = `"lull results ${id} --${this.#reduces ? 'reduced' : form}${out === undefined ? '' : ' --out <new folder>'}"`;
    if (!isPaused)
      return `The job could not be paused and may still be running. Stop it with "lull pause ${id}", or collect it with ${results}.`;
    const status = await this.#lastStatus();
    if (status !== undefined && hasEnded(status)) return `The job has already ended: ${results} prints its results.`;
    if (status?.closable === false)
      return `The job is paused, but no donor is known to hold a full copy of it. If "lull resume ${id}" fails, submit it again.`;
    return `The job is paused and its finished results are kept for as long as its donors stay. To continue, run "lull resume ${id}", then ${results}.`;
  }

  async #untilCommitted(): Promise<void> {
    for (let waitedMs = 0; waitedMs < commitMsMax && (await this.connection.call('hasClaims')); waitedMs += commitPollMs)
      await sleep(commitPollMs);
  }

  async #drain(): Promise<void> {
    await this.#tell('stopWaiting');
    if (!(await succeedsWithin(drainMsMax, this.#collecting))) this.#say('Not all finished results could be written.');
  }

  /** Undefined if the browser is gone or does not respond. */
  #lastStatus(): Promise<Status | undefined> {
    return Promise.race([this.connection.call('status').catch(() => undefined), sleep(lastWordMsMax, undefined, { ref: false })]);
  }

  /** The last word about the job, which nobody waits for long. Returns whether it took effect. */
  async #tell(word: 'cancel' | 'pause' | 'endInput' | 'stopWaiting'): Promise<boolean> {
    return this.#id !== undefined && succeedsWithin(lastWordMsMax, this.connection.call(word));
  }

  /** Shows how the job stands while `work` goes on. */
  async #drawing<T>(work: () => Promise<T>): Promise<T> {
    const drawing = new AbortController();
    const stalls = new StallWatch();
    const draw = async () => {
      while (!drawing.signal.aborted) {
        const status = await this.connection.call('status');
        if (drawing.signal.aborted) return;
        // This wait does not end by itself, so it is reported even without a progress bar.
        if (status.reason === outdatedDonorsReason && !this.#hasWarnedOfDonors) {
          this.#hasWarnedOfDonors = true;
          this.#say(status.reason);
        }
        this.#bar.show(status);
        const stall = this.command.quiet ? undefined : stalls.check(status, performance.now());
        if (stall !== undefined && stall !== outdatedDonorsReason) this.#say(stall);
        await sleep(drawEveryMs, undefined, { signal: drawing.signal });
      }
    };
    draw().catch(() => undefined);
    try {
      return await work();
    } finally {
      drawing.abort();
      this.#bar.clear();
    }
  }

  async #write(piece: Piece): Promise<void> {
    if (piece === '') return;
    const { stdout } = this.around;
    // Both may be the same window.
    if (stdout.isTerminal) this.#bar.clear();
    const whole = typeof piece === 'string' ? piece : Buffer.from(piece.base64, 'base64');
    await stdout.write(stdout.isTerminal ? harmless(String(whole)) : whole);
    this.#hasWritten = true;
  }

  #say(sentence: string): void {
    this.#bar.clear();
    this.around.stderr.write(`lull: ${harmless(sentence)}\n`);
  }
}
