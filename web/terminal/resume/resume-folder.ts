// Implements `--resume`. A job outlives its command, so resuming means finding it again: its items
// keep their indices and seeds, and all output is written as in a single run. With other limits,
// a rerun computes what it lacks.
import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Job, JobSpec } from '../../client/api/types.ts';
import type { NodeNet } from '../../client/node/connect.ts';
import { dataFolder, type Environment } from '../../client/node/folders.ts';
import { LullError } from '../../client/sdk/errors.ts';
import { isHex64 } from '../../lib/ids.ts';
import { hasEnded } from '../../protocol/jobs/terminal-states.ts';
import type { SubmitCommand } from '../commands/submit.ts';
import { pathExists, type InputFiles } from '../input/input-files.ts';
import { causeOf, OutputError } from '../output/stdout-writer.ts';
import type { PreparedSubmission } from '../submission/prepare-submission.ts';
import { digestOf, fingerprint } from './fingerprint.ts';

const throwWriteError = (path: string) => (error: unknown) => {
  throw new OutputError(`--resume cannot write to ${path}: ${causeOf(error)}.`);
};

/** What a job cannot change once it is submitted; '' for the defaults. */
const limitsOf = ({ limits, failuresMax }: Pick<JobSpec, 'limits' | 'failuresMax'>): string =>
  limits === undefined && failuresMax === undefined ? '' : JSON.stringify({ limits, failuresMax });
/** Takes their place when the job is cancelled in favour of a rerun. */
const superseded = 'superseded';

/** @throws UsageError, OutputError */
export async function makeResumable(
  command: SubmitCommand,
  prepared: PreparedSubmission,
  files: InputFiles,
  env: Environment,
): Promise<PreparedSubmission> {
  const { digest, formerDigest, submission } = await fingerprint(command, prepared, files);
  const folderOf = (name: string) => join(dataFolder(env), 'resume', name);
  let resumeFolder = folderOf(digest);
  if (formerDigest !== digest && (await pathExists(folderOf(formerDigest)))) {
    const former = folderOf(formerDigest);
    // 0.4.0 had a folder for each choice of limits. It stays if another has taken the new name.
    for (const path of await readdir(former, { recursive: true }))
      if (
        /^[0-9a-f]{64}[\\/][0-9a-f]{64}$/.test(path) &&
        (await readFile(join(former, path), 'utf8')) === ''
      )
        await writeFile(join(former, path), limitsOf(prepared.spec)).catch(throwWriteError(former));
    await rename(former, resumeFolder).catch(() => (resumeFolder = former));
  }
  await mkdir(resumeFolder, { recursive: true, mode: 0o700 }).catch(throwWriteError(resumeFolder));
  return { ...submission, resumeFolder };
}

/** A file for each job, with its limits. One that is not found stays listed, because its donors may return. */
export class RecordedJobs {
  private constructor(
    private readonly folder: string,
    private readonly net: NodeNet,
    private readonly limits: string,
  ) {}

  /** `wheels` depend on the site, so the fingerprint lacks them. @throws OutputError */
  static async open(
    parent: string,
    net: NodeNet,
    wheels: readonly File[],
    spec: PreparedSubmission['spec'],
  ): Promise<RecordedJobs> {
    const folder = join(parent, await digestOf([net.self.identity, net.embedded, wheels]));
    await mkdir(folder, { recursive: true }).catch(throwWriteError(folder));
    return new RecordedJobs(folder, net, limitsOf(spec));
  }

  /** Only for a job whose whole input other peers hold: no other could finish. */
  async add(job: Job, replaced?: Job): Promise<void> {
    await this.#write(job, this.limits);
    if (replaced) await rm(join(this.folder, replaced.id), { force: true });
  }

  /**
   * The job that has got furthest, if any can continue. If its limits differ and it lacks results,
   * it is stopped and `needsRerun`.
   */
  async find(
    report: (message: string) => void,
  ): Promise<{ job: Job; needsRerun: boolean } | undefined> {
    const found: { job: Job; limits: string }[] = [];
    const problems: string[] = [];
    const look = async (id: string) => {
      try {
        const limits = await readFile(join(this.folder, id), 'utf8');
        const job = await this.net.find(id);
        // A rerun is complete only with the jobs before it.
        for (let { rerun } = await job.source(); rerun;)
          ({ rerun } = await (await this.net.find(rerun.of)).source());
        if (job.state === 'cancelled' && limits !== superseded)
          problems.push(`${id}. It was cancelled.`);
        else found.push({ job, limits });
      } catch (error) {
        if (!(error instanceof LullError && error.code === 'not-found')) throw error;
        problems.push(`${id}. ${error.message}`);
      }
    };
    await Promise.all((await readdir(this.folder)).filter(isHex64).map(look));
    const [best] = found.toSorted((a, b) => b.job.progress.committed - a.job.progress.committed);
    if (best === undefined) {
      for (const problem of problems) report(`Starting over instead of resuming job ${problem}`);
      return undefined;
    }
    const { job } = best;
    const lacksResults = () => job.progress.committed < job.progress.items;
    if (best.limits !== this.limits && lacksResults() && !hasEnded(job)) {
      await this.#write(job, superseded);
      await job.cancel();
    }
    return { job, needsRerun: best.limits !== this.limits && lacksResults() };
  }

  #write({ id }: Job, limits: string): Promise<void> {
    return writeFile(join(this.folder, id), limits).catch(throwWriteError(this.folder));
  }
}
