// Implements `--resume`. A job outlives its command, so resuming means finding it again: its items
// keep their indices and seeds, and all output is written as in a single run.
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Job } from '../../client/api/types.ts';
import type { NodeNet } from '../../client/node/connect.ts';
import { dataFolder, type Environment } from '../../client/node/folders.ts';
import { LullError } from '../../client/sdk/errors.ts';
import { isHex64 } from '../../kernel/lib/ids.ts';
import type { SubmitCommand } from '../commands/submit.ts';
import type { InputFiles } from '../input/input-files.ts';
import { causeOf, OutputError } from '../output/stdout-writer.ts';
import type { PreparedSubmission } from '../submission/prepare-submission.ts';
import { digestOf, fingerprint } from './fingerprint.ts';

const throwWriteError = (path: string) => (error: unknown) => {
  throw new OutputError(`--resume cannot write to ${path}: ${causeOf(error)}.`);
};

/** @throws UsageError, OutputError */
export async function makeResumable(
  command: SubmitCommand,
  prepared: PreparedSubmission,
  files: InputFiles,
  env: Environment,
): Promise<PreparedSubmission> {
  const { digest, submission } = await fingerprint(command, prepared, files);
  const resumeFolder = join(dataFolder(env), 'resume', digest);
  await mkdir(resumeFolder, { recursive: true, mode: 0o700 }).catch(throwWriteError(resumeFolder));
  return { ...submission, resumeFolder };
}

/** An empty file for each job. One that is not found stays listed, because its donors may return. */
export class RecordedJobs {
  private constructor(
    private readonly folder: string,
    private readonly net: NodeNet,
  ) {}

  /** `wheels` depend on the site, so the fingerprint lacks them. @throws OutputError */
  static async open(parent: string, net: NodeNet, wheels: readonly File[]): Promise<RecordedJobs> {
    const folder = join(parent, await digestOf([net.self.identity, net.embedded, wheels]));
    await mkdir(folder, { recursive: true }).catch(throwWriteError(folder));
    return new RecordedJobs(folder, net);
  }

  /** Only for a job whose whole input other peers hold: no other could finish. */
  add({ id }: Job): Promise<void> {
    return writeFile(join(this.folder, id), '').catch(throwWriteError(this.folder));
  }

  /** The job that has got furthest, if any can continue. */
  async find(report: (message: string) => void): Promise<Job | undefined> {
    const jobs: Job[] = [];
    const problems: string[] = [];
    const look = async (id: string) => {
      try {
        const job = await this.net.find(id);
        if (job.state === 'cancelled') problems.push(`${id}. It was cancelled.`);
        else jobs.push(job);
      } catch (error) {
        if (!(error instanceof LullError && error.code === 'not-found')) throw error;
        problems.push(`${id}. ${error.message}`);
      }
    };
    await Promise.all((await readdir(this.folder)).filter(isHex64).map(look));
    if (jobs.length === 0)
      for (const problem of problems) report(`Starting over instead of resuming job ${problem}`);
    return jobs.toSorted((a, b) => b.progress.committed - a.progress.committed)[0];
  }
}
