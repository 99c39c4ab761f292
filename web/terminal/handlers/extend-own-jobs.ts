// Extends the jobs that a store has found due, if this terminal's identity has submitted them.
import { defaultIdentityFile, identityIdIn } from '../../client/node/identity-file.ts';
import type { DueJob } from '../../client/node/store/due-renewals.ts';
import { messageOf } from '../../client/sdk/errors.ts';
import { connectFor, stderrReporter, type CommandContext } from '../command-context.ts';

/** Never rejects. The store reports a job again if this fails. */
export async function extendOwnJobs(
  url: string,
  due: readonly DueJob[],
  context: Pick<CommandContext, 'connect' | 'env' | 'signal' | 'stderr'>,
): Promise<void> {
  const warn = (error: unknown) => {
    if (!context.signal.aborted)
      stderrReporter(context)(`A running job could not be extended: ${messageOf(error)}`);
  };
  try {
    const identityFile = defaultIdentityFile(context.env);
    const identity = await identityIdIn(identityFile);
    const own = due.filter(({ submitter }) => submitter === identity);
    if (own.length === 0) return;
    const net = await connectFor({ url, identityFile, quiet: true }, context);
    for (const { id } of own)
      await net
        .find(id)
        .then((job) => job.extend())
        .catch(warn);
    await net.close();
  } catch (error) {
    warn(error);
  }
}
