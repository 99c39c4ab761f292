// Implements the commands that act on one job: submits it, streams its input and results, and
// handles interruption.
import { markSourceChecked } from '../../client/api/checked-source.ts';
import { setTimeout as sleep } from 'node:timers/promises';
import { descriptorOf } from '../../client/api/runtimes.ts';
import { hasEnded } from '../../protocol/jobs/terminal-states.ts';
import type { NodeNet } from '../../client/node/connect.ts';
import type { Job } from '../../client/api/types.ts';
import { pageLinkOf } from '../commands/site-flags.ts';
import { UsageError } from '../commands/definition.ts';
import type { JobCommand } from '../commands/jobs.ts';
import type { SubmitCommand } from '../commands/submit.ts';
import { InputFiles } from '../input/input-files.ts';
import { batchIntervalMs } from '../input/line-batcher.ts';
import { printCommands } from './dry-run.ts';
import { succeedsInTime, untilClosable, untilStarted } from './job-waits.ts';
import { numericNamesOf } from '../output/numeric-item-names.ts';
import { ItemReport, logLinesOf } from '../output/item-report.ts';
import { sanitizeForTerminal } from '../output/sanitize.ts';
import { LocalPythonError } from '../submission/local-python.ts';
import { ProgramFiles, storedCommands, typedCommands } from '../submission/program-files.ts';
import { PythonOutputs } from '../submission/python-outputs.ts';
import { OutputError } from '../output/stdout-writer.ts';
import { ProgressBar } from '../output/progress-bar.ts';
import { localPackages, crossCheckSample } from '../submission/python-job-dependencies.ts';
import {
  toJsonLine,
  FormattedResultStream,
  type ResultChunk,
} from '../output/formatted-result-stream.ts';
import { makeResumable, RecordedJobs } from '../resume/resume-folder.ts';
import { retryUnreadable } from './retry-unreadable.ts';
import { StallDetector } from '../output/stall-detector.ts';
import {
  adviceFor,
  countOtherPeers,
  localTime,
  statusLine,
  jobStatusReportOf,
  withBacklog,
} from '../output/job-status.ts';
import {
  inputsOf,
  jsonParserFor,
  prepareSubmission,
  pythonReduceRefusal,
  type JsonParser,
  type PreparedSubmission,
} from '../submission/prepare-submission.ts';
import {
  untilInterrupted,
  connectFor,
  exitCodes,
  stderrReporter,
  type CommandContext,
} from '../command-context.ts';
import {
  OutputFileWriter,
  RefusedFileError,
  type ItemNames,
} from '../output/output-file-writer.ts';
import { countItems } from '../../lib/collections/range-list.ts';
import { isTransferring, isWaitingFor } from '../../protocol/jobs/activity.ts';

const drawEveryMs = 500;
/** An interrupted run of this length is worth resuming. */
const longRunMs = 10_000;
/**
 * After a signal: how long donors get to commit their finished items, and how long writing the
 * results may take.
 */
const commitMsMax = 2_000;
const commitPollMs = 100;
const drainMsMax = 20_000;

/** Returns the exit code. @throws UsageError, LullError, OutputError */
export async function runJobCommand(
  command: SubmitCommand | JobCommand,
  context: CommandContext,
): Promise<number> {
  const files = new InputFiles();
  const reads = 'input' in command && { shared: command.shared };
  const outputs = new PythonOutputs({ outputs: command.outputs, ...reads }, files, context);
  const hasOutputs = command.outputs.length > 0;
  let net: NodeNet | undefined;
  try {
    if (hasOutputs) await outputs.start();
    if (!('input' in command)) {
      net = await connectFor(command, context);
      return await new JobRunner(net, command, context, outputs).control(command);
    }
    const submission = await Promise.race([
      prepareSubmission(
        command,
        context,
        files,
        hasOutputs ? await outputs.workspace() : undefined,
      ).then((prepared) =>
        command.resume && !command.dryRun
          ? makeResumable(command, prepared, files, context.env)
          : prepared,
      ),
      untilInterrupted(context.signal),
    ]);
    if (typeof submission === 'number') return submission;
    if (submission.first.isEmpty) return exitCodes.success;
    if (command.dryRun)
      return await Promise.race([
        printCommands(submission, context),
        untilInterrupted(context.signal),
      ]);
    // A detached job must outlive this process, which an embedded site does not.
    net = await connectFor(command, context, {
      embed: !command.detach,
      embeddedFolder: submission.resumeFolder,
      local: command.local,
    });
    return await new JobRunner(net, command, context, outputs).submit(command, submission);
  } finally {
    // A job that should continue has been handed over by now.
    await net?.close({ wait: false });
    await outputs.close();
    await files.close();
  }
}

class JobRunner {
  readonly #bar: ProgressBar;
  /** Once aborted, result streams end with the results that exist. */
  readonly #stopWaiting = new AbortController();
  #job: Job | undefined;
  #isFeeding = false;
  #source: PreparedSubmission['source'] | undefined;
  #hasWritten = false;
  #hasWrittenAll = false;
  #wasClosable = false;
  /** The same command would find the job again. */
  #isRecorded = false;
  readonly #startedAt = performance.now();
  /** How many items' results have been written in full. */
  #savedItems = 0;
  /** The result output that must finish after a signal. */
  #collecting: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly net: NodeNet,
    private readonly command: SubmitCommand | JobCommand,
    private readonly context: CommandContext,
    private readonly outputs: PythonOutputs,
  ) {
    this.#bar = new ProgressBar(context.stderr, context.stderr.isTTY && !command.quiet);
  }

  /** Only the reduced value is printed. */
  get #reduces(): boolean {
    return 'input' in this.command ? this.command.reduce !== undefined : this.command.reduced;
  }

  submit(command: SubmitCommand, submission: PreparedSubmission): Promise<number> {
    const { first, program, spec, python, resumeFolder } = submission;
    const parse = jsonParserFor(program);
    this.#source = submission.source;
    return this.#unlessInterrupted(async () => {
      const { wheels, shared } = await localPackages(python, program, this.net);
      const records =
        resumeFolder === undefined
          ? undefined
          : await RecordedJobs.open(resumeFolder, this.net, wheels, spec);
      const earlier = await records?.find((message) => this.#report(message));
      this.context.signal.throwIfAborted();
      this.#isFeeding = !first.last && earlier === undefined;
      const continued = earlier?.needsRerun === false ? earlier.job : undefined;
      if (earlier && !command.quiet) {
        const { committed, items } = earlier.job.progress;
        this.#report(`Resuming: ${committed} of ${items} items are done.`);
      }
      if (typeof spec.code === 'string') markSourceChecked(spec.code);
      const job = (this.#job =
        continued ??
        this.net.map(
          spec.code,
          earlier ? { job: earlier.job.id, failed: true } : inputsOf(first.inputs, parse),
          {
            ...spec,
            ...(wheels.length > 0 && { packages: [...program.packages, ...wheels] }),
            ...(Object.keys(shared).length > 0 && { shared: { ...program.shared, ...shared } }),
            ...(command.argsJson !== undefined && { args: parse(command.argsJson) }),
            ...(this.#isFeeding && { open: true }),
          },
        ));
      this.#isRecorded = earlier !== undefined;
      if (continued) await this.#continue(continued, spec);
      const reportNotice = () => {
        if (command.kind === 'run' && !command.quiet && job.reason !== '') this.#report(job.reason);
      };
      job.ready.then(reportNotice, () => undefined);
      // Programs of long items are rewritten first, which takes a while.
      await this.#withProgress(job, () => (command.detach ? job.ready : untilStarted(job)));
      this.context.signal.throwIfAborted();
      // The notes on a table were printed when it was read.
      if ('results' in first.inputs) for (const note of job.notes) this.#report(note);
      if (!command.quiet && !this.net.embedded) this.#announce(job, command);
      const fed = this.#isFeeding ? this.#feed(job, submission, parse) : Promise.resolve();
      const feeding =
        records && !continued ? fed.then(() => this.#record(job, records, earlier?.job)) : fed;
      try {
        if (command.detach) {
          await this.#waitUntilDetached(job, feeding);
          await this.#write(`${job.id}\n`);
          return exitCodes.success;
        }
        const [exitCode] = await Promise.all([this.#collect(job, submission), feeding, job.ready]);
        if (job.state !== 'done') return exitCode;
        await this.#advise(job);
        const agrees = await this.#crossCheck(job, command, submission);
        // A script that is run again must also find the jobs that had finished.
        if (!command.resume) await this.#acknowledge(job);
        return agrees ? exitCode : exitCodes.failed;
      } catch (error) {
        if (isWaitingFor(job, 'no-storage') && !job.open && !this.net.embedded)
          this.#report(
            `The job continues once there is room. Collect it with ${this.#resultsCommand(job)}.`,
          );
        if (!(error instanceof OutputError) || this.context.signal.aborted || this.net.embedded)
          throw error;
        return this.#handleOutputError(job, error, feeding);
      }
    });
  }

  control(command: JobCommand): Promise<number> {
    return this.#unlessInterrupted(async () => {
      const job = (this.#job = await this.net.find(command.id));
      switch (command.kind) {
        case 'results':
          if (
            command.reduced &&
            job.hasReduce &&
            descriptorOf((await job.source()).runtime).reducesIn !== 'js'
          )
            throw new UsageError(
              `${pythonReduceRefusal} Leave out --reduced, or open the job on the site.`,
            );
          if (command.partial) this.#stopWaiting.abort();
          else if (job.state === 'paused')
            this.#report(
              job.reason ||
                `The job is paused: "lull resume ${job.id}" resumes it, and --partial prints the finished results.`,
            );
          return this.#collect(job);
        case 'logs':
          await this.#printLogs(job);
          break;
        case 'pause':
          if (!hasEnded(job)) await job.pause();
          break;
        case 'resume':
        case 'cancel':
          await job[command.kind]();
          break;
        case 'extend':
          await job.extend(command.expiresAt);
          if (!command.quiet) this.#report(`The job is kept until ${localTime(job.expiresAt)}.`);
          break;
        case 'retry':
          if (command.unreadable)
            this.#report(`Items queued for retry: ${await retryUnreadable(job)}.`);
          else await job.retry(command.items);
          break;
        case 'status': {
          const status = await job.status().catch(() => undefined);
          await this.#write(statusLine(job, this.net, status?.decisions ?? []));
          await this.#advise(job);
        }
      }
      return exitCodes.success;
    });
  }

  async #advise(job: Job): Promise<void> {
    const advice = this.command.quiet ? '' : await adviceFor(job);
    if (advice !== '') this.#report(advice);
  }

  #announce({ id }: Job, { detach }: SubmitCommand): void {
    if (!detach) this.#report(`job ${id}`);
    const link = pageLinkOf(`${this.net.site}/jobs/${id}`, this.command);
    this.#report(`watch the job at ${link} or control it with "lull open"`);
  }

  async #record(job: Job, records: RecordedJobs, replaced: Job | undefined): Promise<void> {
    await job.ready;
    await untilClosable(job, this.net.closed);
    // After a signal, the job may have only part of its input.
    if (this.context.signal.aborted) return;
    await records.add(job, replaced);
    this.#isRecorded = true;
  }

  async #continue(job: Job, { priority, expiresAt }: PreparedSubmission['spec']): Promise<void> {
    if (expiresAt && Number(expiresAt) > job.expiresAt) await job.extend(expiresAt);
    if (job.progress.failed > 0) await job.retry();
    if (priority !== undefined && !hasEnded(job)) await job.setPriority(priority);
    if (job.state === 'paused') await job.resume();
  }

  async #acknowledge(job: Job): Promise<void> {
    if (!this.#hasWrittenAll || this.net.embedded) return;
    // Closing the connection waits for this.
    if (await this.context.stdout.isDelivered()) job.acknowledge().catch(() => undefined);
  }

  /** False if --cross-check was requested and did not succeed. */
  async #crossCheck(
    job: Job,
    { crossCheck, code: file, argsJson = 'null', quiet }: SubmitCommand,
    { python, program }: PreparedSubmission,
  ) {
    if (crossCheck === undefined || this.context.signal.aborted) return true;
    const cases = await crossCheckSample(job, await python!.sample(job.progress.items, crossCheck));
    const errors = await python!
      .crossCheck(file, program.code, argsJson, cases)
      .catch((error: unknown) => {
        if (error instanceof LocalPythonError)
          return [`The cross-check could not run: ${error.message}`];
        throw error;
      });
    for (const error of errors) this.#report(error);
    if (errors.length === 0 && !quiet)
      this.#report(
        `The cross-check found no difference in ${cases.length} of ${job.progress.items} items.`,
      );
    return errors.length === 0;
  }

  /** Waits until the job can continue without this process. */
  async #waitUntilDetached(job: Job, feeding: Promise<void>): Promise<void> {
    await this.#withProgress(job, async () => {
      await feeding;
      await untilClosable(job, this.net.closed);
    });
  }

  /** Keeps the job's results available after writing the output has failed. */
  async #handleOutputError(
    job: Job,
    { message, isBrokenPipe }: OutputError,
    feeding: Promise<void>,
  ): Promise<number> {
    if (isBrokenPipe && this.#hasWritten) {
      // `| head` has all it needs, so donors should not compute the rest.
      // A resumable job must not be recorded with part of its input.
      if ('input' in this.command && this.command.resume)
        await this.#waitUntilDetached(job, feeding);
      if (this.#isFeeding) await succeedsInTime(job.close());
      await this.#pause(job);
      return exitCodes.brokenPipe;
    }
    this.#report(`${message} The job is kept: ${this.#resultsCommand(job)} prints its results.`);
    await this.#waitUntilDetached(job, feeding);
    return exitCodes.outputFailed;
  }

  /** Appends the input that arrives after the job has started. */
  async #feed(job: Job, { source }: PreparedSubmission, parse: JsonParser): Promise<void> {
    const began = performance.now();
    for (let isOver = false; !isOver;) {
      const settled = sleep(batchIntervalMs(performance.now() - began), undefined, { ref: false });
      const { inputs, isEmpty, last } = await source.take(settled).catch(async (error: unknown) => {
        // A job must not complete with only part of its input.
        if (!this.context.signal.aborted) await succeedsInTime(job.cancel());
        throw error;
      });
      if (this.context.signal.aborted) return;
      if (!isEmpty) await job.append(inputsOf(inputs, parse));
      isOver = last;
    }
    await job.close();
    this.#isFeeding = false;
  }

  /** `submission`: if the job was submitted here, so that its sources are known. */
  async #collect(job: Job, submission?: PreparedSubmission): Promise<number> {
    const writing = this.#withProgress(job, () => this.#writeResults(job, submission));
    this.#collecting = writing;
    const { isComplete, hasOmissions, failures } = await writing;
    const { state, reason } = job;
    if (this.context.signal.aborted) return exitCodes.failed;
    if (state !== 'done') this.#report(reason || `The job is ${state}.`);
    else if (failures > 0) this.#report(`${failures} ${failures === 1 ? 'item' : 'items'} failed.`);
    if (state !== 'done' || !isComplete || (this.#reduces && failures > 0)) return exitCodes.failed;
    if (this.#reduces)
      await this.#write(await toJsonLine(await job.reduced({ acknowledge: false })));
    this.#hasWrittenAll = !hasOmissions;
    return failures > 0 ? exitCodes.failed : exitCodes.success;
  }

  async #writeResults(job: Job, submission: PreparedSubmission | undefined) {
    const { form, out, formulaGuard } = this.command;
    const nameOf = (index: number) => submission?.source.nameOf(index);
    const countsOnly = form === 'full' && !this.#reduces;
    const report = new ItemReport({
      say: (message) => this.#report(message),
      nameOf,
      throwSite: submission?.program.places.throwSite,
      countsOnly,
    });
    let numericNames: Promise<Set<string>> | undefined;
    const names: ItemNames = {
      nameOf,
      renamed: (index, folder) => report.renamed(index, folder),
      backedUp: (index, backup) => report.backedUp(index, backup),
      quarantined: (index, path, file) => report.quarantined(index, path, file),
      ...(submission === undefined && {
        isNameOfAnother: async (index) =>
          (await (numericNames ??= numericNamesOf(job))).has(String(index)),
      }),
    };
    const written = out === undefined ? undefined : new OutputFileWriter(out, names);
    const inputs = submission?.first.inputs;
    const columns = inputs && 'table' in inputs ? inputs.columns : undefined;
    // A rerun repeats the earlier results, whose appends must not be repeated.
    const series = this.command.outputs.length > 0 ? (await job.source()).rerun?.origin : undefined;
    const programs = this.#programFiles(job, submission);
    const results = new FormattedResultStream(job, form, {
      withFiles: out !== undefined,
      saveOutputs: async (result) => {
        const saved = await this.outputs.save(series ?? job.id, result);
        return programs?.receive(saved) ?? saved;
      },
      formulaGuard,
      columns,
      mapStack: submission?.program.places.mapStack,
      stopWaiting: this.#stopWaiting.signal,
    });
    const hasOmissions = () => results.hasOmissions || programs?.keepsJob === true;
    for await (const output of results) {
      const { chunks, files } = output;
      // After SIGHUP there is no terminal to write to, but --out still gets its files.
      if (!this.#reduces && this.context.signal.reason !== exitCodes.hungUp)
        for (const chunk of chunks) await this.#write(chunk);
      for (const file of files)
        await written?.write(file).catch((error: unknown) => {
          if (!(error instanceof RefusedFileError)) throw error;
          report.refused(error.message);
        });
      report.add(output);
      if (!this.#reduces && !hasOmissions()) this.#savedItems += countItems(output.ranges);
    }
    const isComplete = report.finish(this.net.embedded ? undefined : job.id, job.progress.items);
    if (report.refusals > 0)
      throw new OutputError(`${report.refusals} of the files could not be written.`);
    if (programs?.hasUnsaved === true && !this.net.embedded)
      this.#report(`The job is kept: "lull results ${job.id} --out <new folder>" saves its files.`);
    return { isComplete, hasOmissions: hasOmissions(), failures: report.failures };
  }

  #programFiles(job: Job, submission: PreparedSubmission | undefined): ProgramFiles | undefined {
    const { form, out } = this.command;
    const printsValues = form !== 'stdout' || this.#reduces;
    const destination = out === undefined ? (printsValues ? 'values' : 'none') : 'folder';
    if (submission === undefined) {
      const isOwn = job.submitter === this.net.self.identity;
      return new ProgramFiles(isOwn ? storedCommands(job) : undefined, destination);
    }
    const { program, spec, source } = submission;
    if (program.runtime === 'wasi')
      return new ProgramFiles(typedCommands(spec.code as string, source.itemAt!), destination);
    return destination === 'none' ? new ProgramFiles(undefined, destination) : undefined;
  }

  async #printLogs(job: Job): Promise<void> {
    for await (const { logs } of new FormattedResultStream(job, 'logs', {
      stopWaiting: AbortSignal.abort(),
    }))
      await this.#write(
        logs.flatMap((item) => logLinesOf(item).map((line) => `${item.index}\t${line}\n`)).join(''),
      );
  }

  async #unlessInterrupted(work: () => Promise<number>): Promise<number> {
    const { signal } = this.context;
    try {
      const exitCode = await Promise.race([untilInterrupted(signal), work()]);
      if (!signal.aborted) return exitCode;
    } catch (error) {
      if (!signal.aborted) throw error;
    }
    const exitCode = signal.reason as number;
    // A command that only reads a job leaves it running.
    await ('input' in this.command && this.#job
      ? this.#stopJob(this.#job, exitCode === exitCodes.interrupted && !this.#isRecorded)
      : this.#drain());
    if ('input' in this.command && this.#job?.id) this.#mentionResume(this.command);
    this.#bar.clear();
    return exitCode;
  }

  /** Stops the work and writes the finished results. A cancelled job may have to make room, so one with unwritten results stays paused. */
  async #stopJob(job: Job, cancels: boolean): Promise<void> {
    const isFarFromStart = job.id === '' && isTransferring(job);
    if (!isFarFromStart) await succeedsInTime(untilStarted(job));
    // A job is announced, and may run, before it is ready.
    if (job.id === '') return this.#report('The job was not submitted.');
    const isPaused = await this.#pause(job);
    // Before the results, in case SIGKILL follows.
    if (!cancels && !this.net.embedded) await this.#keep(job, isPaused);
    await succeedsInTime(this.#untilCommitted(job), commitMsMax);
    const { committed, failed } = job.progress;
    const isDrained = await this.#drain();
    if (!cancels || this.net.embedded) return;
    if (committed > 0 && (!isDrained || this.#savedItems < committed + failed))
      return this.#keep(job, isPaused);
    if (hasEnded(job) && job.state !== 'cancelled')
      return this.#report(
        `The job had already ended. ${this.#resultsCommand(job)} prints its results.`,
      );
    const isCancelled = await succeedsInTime(job.cancel());
    const isAlone =
      countOtherPeers(this.net) === 0 &&
      !this.net.groups().some(({ self, reachable }) => !self && reachable);
    if (!isCancelled || (isAlone && this.#wasClosable))
      this.#report(
        `The cancellation reached no donor, so the job may still run. Try again later with "lull cancel ${job.id}".`,
      );
    else if (committed > 0 && !this.command.quiet)
      this.#report(
        `The job is cancelled. ${this.#resultsCommand(job)} prints its finished results.`,
      );
  }

  #mentionResume({ resume, quiet }: SubmitCommand): void {
    if (this.#isRecorded) this.#report('To continue, run the same command again.');
    else if (resume)
      this.#report('No donor or store had the whole job yet, so the next run starts over.');
    else if (!quiet && performance.now() - this.#startedAt >= longRunMs)
      this.#report('Next time, add --resume: such a command continues when you run it again.');
  }

  /** Leaves the job for a later command to resume or collect. */
  async #keep(job: Job, isPaused: boolean): Promise<void> {
    if (this.#isFeeding && (await succeedsInTime(job.close())))
      this.#report('The input was cut short: the job has only the items read so far.');
    if (!this.#isRecorded || !isPaused) this.#report(this.#howToContinue(job, isPaused));
  }

  /** A job that has ended stays as it is. */
  async #pause(job: Job): Promise<boolean> {
    return hasEnded(job) || succeedsInTime(job.pause());
  }

  /** The command that writes what this one would have. */
  #resultsCommand({ id }: Job): string {
    const { form, out, outputs } = this.command;
    const saved = outputs.map((path) => ` --outputs ${path}`).join('');
    return `"lull results ${id} --${this.#reduces ? 'reduced' : form}${out === undefined ? '' : ' --out <new folder>'}${saved}"`;
  }

  #howToContinue(job: Job, isPaused: boolean): string {
    const { id } = job;
    const results = this.#resultsCommand(job);
    if (!isPaused)
      return `The job could not be paused and may still be running. Stop it with "lull pause ${id}", or collect it with ${results}.`;
    if (hasEnded(job)) return `The job has already ended: ${results} prints its results.`;
    if (!job.closable)
      return `The job is paused, but no donor is known to hold a full copy of it. If "lull resume ${id}" fails, submit it again.`;
    return `The job is paused and its finished results are kept for as long as its donors stay. To continue, run "lull resume ${id}", then ${results}.`;
  }

  /** After a pause, donors commit the items that they have finished, and release the rest. */
  async #untilCommitted(job: Job): Promise<void> {
    const hasClaims = async () =>
      (await job.overview()).spans.some(({ state }) => state === 'claimed');
    for (let waitedMs = 0; waitedMs < commitMsMax && (await hasClaims()); waitedMs += commitPollMs)
      await sleep(commitPollMs);
  }

  async #drain(): Promise<boolean> {
    this.#stopWaiting.abort();
    // The results of an embedded site end with this process. A second Ctrl-C still exits at once.
    if (this.net.embedded && this.context.signal.reason === exitCodes.interrupted)
      await this.#collecting.catch(() => undefined);
    const isDrained = await succeedsInTime(this.#collecting, drainMsMax);
    if (!isDrained) this.#report('Not all finished results could be written.');
    return isDrained;
  }

  #remedyFor(job: Job): string {
    if (isWaitingFor(job, 'offline-results'))
      return ` If the results are permanently lost, run "lull retry ${job.id} --unreadable".`;
    if (isWaitingFor(job, 'unreachable') || isWaitingFor(job, 'no-server'))
      return ` "lull doctor ${this.net.site}" checks the connection.`;
    const isUndelivered = 'detach' in this.command && this.command.detach && !job.closable;
    return isUndelivered && !isTransferring(job)
      ? ' No other peer has the job yet: --detach needs a donor or a store ("lull store") with enough free space.'
      : '';
  }

  /** Shows the job's progress, and why it waits, while `work` runs. */
  async #withProgress<T>(job: Job, work: () => Promise<T>): Promise<T> {
    const stalls = new StallDetector(this.context.stderr.isTTY);
    const draw = () => {
      this.#wasClosable ||= job.closable;
      const status = withBacklog(jobStatusReportOf(job, this.net), this.#source?.bytesLeft?.());
      this.#bar.show(status);
      const stall = this.command.quiet ? undefined : stalls.check(status, performance.now());
      if (stall !== undefined) this.#report(stall + this.#remedyFor(job));
    };
    draw();
    const timer = setInterval(draw, drawEveryMs);
    try {
      return await work();
    } finally {
      clearInterval(timer);
      this.#bar.clear();
    }
  }

  async #write(chunk: ResultChunk): Promise<void> {
    if (chunk === '') return;
    const { stdout } = this.context;
    // Standard output and the bar may share a terminal.
    if (stdout.isTerminal) this.#bar.clear();
    await stdout.write(
      stdout.isTerminal
        ? sanitizeForTerminal(typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString())
        : chunk,
    );
    this.#hasWritten = true;
  }

  #report(message: string): void {
    this.#bar.clear();
    stderrReporter(this.context)(message);
  }
}
