// Gathers what is known of one job's parts: events from the ledger, and readings from the result objects.
import type { IdentityId, JobId, ObjectId } from '../../lib/ids.ts';
import { FileUses, type FileUse } from '../../lib/metered.ts';
import { unwrap } from '../../lib/outcome.ts';
import { filesInBlob } from '../../lib/result-blob.ts';
import { usedInType } from '../../lib/result-type.ts';
import type { Clock } from '../../platform.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import { ledgerContract, partsPerAnswerMax, type ComputedPart, type DecidedSpan } from '../../protocol/contracts/ledger.ts';
import type { Finding, Statement } from '../../protocol/contracts/usage.ts';
import type { JobManifest } from '../../protocol/job-manifest.ts';
import type { Bus } from '../../service.ts';
import { Detector } from './faults/detector.ts';
import { Fetched } from './fetched.ts';
import { creditsOf, linesOf, shareOf, type Credit, type Reading } from './statement.ts';

/** A tab that begins to watch a long job looks back this many parts. */
const lookBackParts = 4_096;
/** How many parts are judged before the page has its turn again. */
const partsPerTurn = 64;

/** Some measures, and how many of the job's parts they have seen. */
interface Watch {
  readonly detector: Detector;
  seen: number;
  done: Promise<void>;
}
const watchOf = (detector: Detector): Watch => ({ detector, seen: 0, done: Promise.resolve() });

export class JobUsage {
  readonly #parts: ComputedPart[] = [];
  #next = 0;
  readonly #readings: Fetched<Reading>;
  readonly #files: Fetched<FileUse[]>;
  // Times are watched apart, because they are in the events: a steward need not wait for readings.
  readonly #times = watchOf(new Detector(['time']));
  readonly #metered = watchOf(new Detector(['calls', 'memory', 'output']));

  constructor(
    private readonly bus: Bus,
    private readonly clock: Clock,
    private readonly job: JobId,
  ) {
    this.#readings = new Fetched(clock, async (id) => {
      const reply = await bus.ask(blocksContract, 'objects', 'get', { id });
      return reply.ok ? { by: reply.value.body.manifest.by, used: usedInType(reply.value.body.manifest.type) } : undefined;
    });
    this.#files = new Fetched(clock, async (object) => {
      const reply = await bus.ask(blocksContract, 'segments', 'get', { object, segment: 0 });
      return reply.ok ? filesInBlob(reply.value.buffers[reply.value.body.data]!) : undefined;
    });
  }

  async statement(manifest: JobManifest, party: IdentityId | undefined, until: number): Promise<Statement> {
    const credits = await this.#credits();
    const wanted = party === undefined || party === manifest.submitter ? credits : credits.filter(({ part }) => part.by === party);
    await this.#readings.fetch(resultsOf(wanted), until);
    const { known } = this.#readings;
    return { id: this.job, name: manifest.name, lines: linesOf(manifest, credits, known), pending: missing(credits, known) };
  }

  async files(until: number): Promise<{ files: FileUse[]; pending: number }> {
    const credits = await this.#credits();
    await this.#readings.fetch(resultsOf(credits), until);
    const readingOf = ({ part }: Credit) => this.#readings.known.get(part.result);
    const withFiles = credits.filter((credit) => {
      const { filesOpened = 0, readBytes = 0, writtenBytes = 0 } = readingOf(credit)?.used ?? {};
      return shareOf(credit, readingOf(credit)) > 0 && filesOpened + readBytes + writtenBytes > 0;
    });
    await this.#files.fetch(resultsOf(withFiles), until);
    const uses = new FileUses();
    for (const credit of withFiles) uses.add(this.#files.known.get(credit.part.result) ?? [], shareOf(credit, readingOf(credit)));
    return { files: uses.take(), pending: missing(withFiles, this.#files.known) };
  }

  async findings(until: number): Promise<Finding[]> {
    return [await this.#judge(this.#times), await this.#judge(this.#metered, until)].flatMap((detector) => detector.findings());
  }

  async slow(): Promise<IdentityId[]> {
    return (await this.#judge(this.#times)).slow();
  }

  /** Shows the detector the parts that are new to it, after fetching their readings if there is a time to `fetchUntil`. */
  async #judge(watch: Watch, fetchUntil?: number): Promise<Detector> {
    await this.#readParts();
    const fresh = this.#parts
      .slice(watch.seen)
      .toSorted((a, b) => a.at - b.at)
      .slice(-lookBackParts);
    watch.seen = this.#parts.length;
    await (watch.done = watch.done.then(async () => {
      if (fetchUntil !== undefined)
        await this.#readings.fetch(
          fresh.map(({ result }) => result),
          fetchUntil,
        );
      for (const [i, part] of fresh.entries()) {
        watch.detector.add(part, this.#readings.known.get(part.result)?.used);
        if ((i + 1) % partsPerTurn === 0) await this.#pause();
      }
    }));
    return watch.detector;
  }

  async #credits(): Promise<Credit[]> {
    const spans: DecidedSpan[] = [];
    for (;;) {
      const request = { job: this.job, from: spans.at(-1)?.range[1] ?? 0, max: partsPerAnswerMax, view: 'local' as const };
      const page = unwrap(await this.bus.ask(ledgerContract, 'decisions', 'query', request)).body.spans;
      spans.push(...page);
      if (page.length < partsPerAnswerMax) break;
      await this.#pause();
    }
    // After the decisions, so that all their events are among the parts.
    await this.#readParts();
    return creditsOf(spans, this.#parts);
  }

  async #readParts(): Promise<void> {
    for (;;) {
      const from = this.#next;
      const { parts, next } = unwrap(await this.bus.ask(ledgerContract, 'events', 'query', { job: this.job, from })).body;
      // Another call has read this page meanwhile.
      if (from !== this.#next) continue;
      this.#parts.push(...parts);
      this.#next = next;
      if (parts.length < partsPerAnswerMax) return;
      await this.#pause();
    }
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => void this.clock.after(0, resolve));
  }
}

const resultsOf = (credits: readonly Credit[]): ObjectId[] => credits.map(({ part }) => part.result);
const missing = (credits: readonly Credit[], known: ReadonlyMap<ObjectId, unknown>): number =>
  resultsOf(credits).filter((result) => !known.has(result)).length;
