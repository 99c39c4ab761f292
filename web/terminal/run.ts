// Carries a command out: input in, values out, both at their own pace.
import { basename } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { UsageError, type JobCommand, type StartCommand } from './arguments.ts';
import type { Connection } from './connection.ts';
import { GivenFiles } from './given-files.ts';
import { identityOf, usualPlace } from './identity-file.ts';
import { gatherMs } from './input.ts';
import type { StartSpec } from './in-page.ts';
import { OutputError, type Output } from './output.ts';
import type { Failure, Piece } from './page-results.ts';
import { comparisonOf, programOf, type Program } from './program.ts';
import { ProgressBar } from './progress-bar.ts';
import { sourceOf, type Batch, type Source } from './source.ts';
import { WrittenFiles } from './written-files.ts';

export const exitCodes = {
  fine: 0,
  failed: 1,
  usage: 2,
  unreachable: 3,
  unwritten: 4,
  hungUp: 129,
  calledOff: 130,
  nobodyReads: 141,
} as const;

/** As the SDK takes it. */
const nameCharsMax = 200;
const drawEveryMs = 500;
const failuresTold = 20;
/** How long calling a job off, or pausing it, may take before we leave all the same. */
const lastWordMsMax = 5_000;

export interface Surroundings {
  readonly stdin: AsyncIterable<Uint8Array> & { readonly isTTY?: boolean };
  readonly stdout: Pick<Output, 'isTerminal' | 'write'>;
  readonly stderr: NodeJS.WriteStream;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Aborted by ^C, or where the window is gone; its reason is the exit code. */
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
  const compare = await comparisonOf(command);
  const warn = (sentence: string) => void stderr.write(`lull: ${sentence}\n`);
  const source = await sourceOf(command.input, stdin, files, command.quiet ? () => undefined : warn, warn);
  return { files, program, compare, source, first: await source.take(sleep(gatherMs(0), undefined, { ref: false })) };
}

const specOf = (command: StartCommand, { program, compare, first }: Begun): StartSpec => {
  const { name, args, itemMs, memoryMiB, failuresMax, priority, redundancy } = command;
  const { runtime, code, reduce, shared, packages, programs } = program;
  // A site of an older release knows less, and takes what it knows.
  return {
    name: name ?? (command.kind === 'run' ? command.code.slice(0, nameCharsMax) : basename(command.code)),
    code,
    ...(runtime !== 'js' && { runtime }),
    ...(reduce !== undefined && { reduce }),
    ...(args !== undefined && { args }),
    ...(Object.keys(shared).length > 0 && { shared }),
    ...(packages.length > 0 && { packages }),
    ...(runtime === 'wasi' && { programs }),
    ...((itemMs ?? memoryMiB) !== undefined && {
      limits: { ...(itemMs !== undefined && { itemMs }), ...(memoryMiB !== undefined && { memoryMiB }) },
    }),
    ...(failuresMax !== undefined && { failuresMax }),
    ...(priority !== undefined && { priority }),
    ...(redundancy !== undefined && { redundancy }),
    ...(compare !== undefined && { compare }),
    ...(!first.last && { open: true }),
  };
};

/** For people, with the place in the file that they wrote. */
function sentenceOf({ index, message, stack }: Failure, name: string | undefined, program: Program | undefined): string {
  const place = program?.places.innermost(stack);
  return `Item ${index}${name === undefined ? '' : `, ${name}`}: ${message}${place === undefined ? '' : ` (${place})`}`;
}

/** The same places in whole results. */
const withPlaces = (piece: Piece, failures: readonly Failure[], { places }: Program): Piece =>
  failures.reduce(
    (text, { stack }) =>
      typeof text === 'string' ? text.replace(JSON.stringify(stack), () => JSON.stringify(places.located(stack))) : text,
    piece,
  );

/** Strangers have written it, and a window obeys what it is told between control characters. */
const harmless = (text: string) => text.replaceAll(/[^\P{Cc}\t\n\r]/gu, '\uFFFD');

class Terminal {
  readonly #bar: ProgressBar;
  /** Of the job, when there is one. */
  #id: string | undefined;
  #isFeeding = false;
  #hasWritten = false;
  #failures = 0;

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
    return this.#unlessCalledOff(true, async () => {
      await this.#hand(files);
      let id = '';
      // Programs of long items are made ready first, which takes a while.
      await this.#drawing(async () => void (id = await this.connection.call('begin', specOf(command, begun), first.given)));
      this.#id = id;
      const { reason } = command.kind === 'run' && !command.quiet ? await this.connection.call('status') : { reason: '' };
      if (reason !== '') this.#say(reason);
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
        if (!(error instanceof OutputError)) throw error;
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
    return this.#unlessCalledOff(false, async () => {
      await this.connection.call('find', command.id);
      this.#id = command.id;
      switch (command.kind) {
        case 'results':
          if ((await this.connection.call('status')).state === 'paused')
            this.#say(`The job is paused: "lull resume ${command.id}" lets it go on.`);
          return this.#collect();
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
    this.#isFeeding = true;
    const began = performance.now();
    for (let isOver = false; !isOver;) {
      const settled = sleep(gatherMs(performance.now() - began), undefined, { ref: false });
      const { given, isEmpty, last } = await source.take(settled).catch(async (error: unknown) => {
        // Half an input is no input.
        await this.#tell('cancel');
        throw error;
      });
      await this.#hand(files);
      if (!isEmpty) await this.connection.call('append', given);
      isOver = last;
    }
    await this.connection.call('endInput');
    this.#isFeeding = false;
  }

  /** `begun`: where the job is ours, and we know what it runs. */
  async #collect(begun?: Begun): Promise<number> {
    const { form, out } = this.command;
    const nameOf = (index: number) => begun?.source.nameOf(index);
    const written = out === undefined ? undefined : new WrittenFiles(out, nameOf);
    await this.#drawing(async () => {
      for (let isOver = false; !isOver;) {
        const { pieces, failures, files, over } = await this.connection.call('next', form);
        isOver = over;
        if (!this.#reduces)
          for (const piece of pieces)
            await this.#write(form === 'full' && begun !== undefined ? withPlaces(piece, failures, begun.program) : piece);
        for (const file of files) await written?.write(file);
        for (const failure of failures)
          if (++this.#failures <= failuresTold && form !== 'full') this.#say(sentenceOf(failure, nameOf(failure.index), begun?.program));
      }
    });
    const { state, reason } = await this.connection.call('status');
    if (state !== 'done') {
      if (!this.around.signal.aborted) this.#say(reason || `The job is ${state}.`);
      return exitCodes.failed;
    }
    if (this.#failures > 0) {
      this.#say(`${this.#failures} ${this.#failures === 1 ? 'item' : 'items'} failed.`);
      return exitCodes.failed;
    }
    if (this.#reduces) await this.#write(await this.connection.call('reduced'));
    return exitCodes.fine;
  }

  /** `cancels`: who calls us off means the job. */
  async #unlessCalledOff(cancels: boolean, work: () => Promise<number>): Promise<number> {
    const leaving = calledOff(this.around.signal).then(async (exitCode) => {
      this.#bar.clear();
      if (cancels && exitCode === exitCodes.calledOff) await this.#tell('cancel');
      else if (this.#isFeeding) await this.#tell('endInput');
      return exitCode;
    });
    const { signal } = this.around;
    // Of a job that is called off the reading ends too, and may be first.
    return Promise.race([work().then((exitCode) => (signal.aborted ? leaving : exitCode)), leaving]);
  }

  /** The last word about the job, which nobody waits for long. */
  async #tell(word: 'cancel' | 'pause' | 'endInput'): Promise<void> {
    if (this.#id === undefined) return;
    await Promise.race([this.connection.call(word).catch(() => undefined), sleep(lastWordMsMax, undefined, { ref: false })]);
  }

  /** Shows how the job stands while `work` goes on. */
  async #drawing(work: () => Promise<void>): Promise<void> {
    const drawing = new AbortController();
    const draw = async () => {
      while (!drawing.signal.aborted) {
        const status = await this.connection.call('status');
        if (!drawing.signal.aborted) this.#bar.show(status);
        await sleep(drawEveryMs, undefined, { signal: drawing.signal });
      }
    };
    if (this.around.stderr.isTTY && !this.command.quiet) draw().catch(() => undefined);
    try {
      await work();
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
