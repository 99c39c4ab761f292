// Implements `lull storage` and `lull delete`.
import { deleteEach } from '../../client/api/delete-each.ts';
import { hasEnded } from '../../protocol/jobs/terminal-states.ts';
import { LullError } from '../../client/sdk/errors.ts';
import { bytes as formatBytes, plural } from '../../data/text/format.ts';
import { exitCodes, stderrReporter, withNet, type CommandContext } from '../command-context.ts';
import type { DeleteCommand, StorageCommand } from '../commands/storage.ts';
import { formatColumns } from '../output/text-table.ts';

const isNotFound = (error: unknown) => error instanceof LullError && error.code === 'not-found';

export function listStorage(command: StorageCommand, context: CommandContext): Promise<number> {
  return withNet(command, context, async (net) => {
    const jobs = await net.findJobs();
    const used = await net.storage();
    const entries = [
      ...jobs.map(({ id, name }) => ({ id, name, kind: 'job', bytes: used.jobs[id] ?? 0 })),
      ...used.files.map(({ ref, bytes }) => ({
        id: ref.object,
        name: ref.name,
        kind: 'file',
        bytes,
      })),
    ].toSorted((a, b) => b.bytes - a.bytes);
    const rows = [
      ['ID', 'Name', 'Kind', 'Stored'],
      ...entries.map(({ id, name, kind, bytes }) => [id, name, kind, formatBytes(bytes)]),
      ['Total, with all copies', '', '', formatBytes(used.bytes)],
    ];
    await context.stdout.write(
      command.json
        ? entries.map((entry) => `${JSON.stringify(entry)}\n`).join('')
        : `${formatColumns(rows, 3)}\n`,
    );
    return exitCodes.success;
  });
}

export function deleteData(command: DeleteCommand, context: CommandContext): Promise<number> {
  return withNet(command, context, async (net) => {
    const report = stderrReporter(context);
    const deleteAll = async (
      ids: string[],
      noun: string,
      remove: (id: string) => Promise<void>,
    ) => {
      const failures = await deleteEach(ids, remove);
      for (const [id, message] of failures) report(`${id}: ${message}`);
      const deleted = ids.length - failures.size;
      if (deleted > 0 && !command.quiet) report(`Deleted ${plural(deleted, noun)}.`);
      return failures.size;
    };
    const jobs = await net.findJobs();
    const ids = command.finished
      ? jobs.filter(hasEnded).map(({ id }) => id)
      : [...new Set(command.ids)];
    if (ids.length === 0 && !command.quiet) report('You have no finished jobs.');
    const files = new Set<string>((await net.storage()).files.map(({ ref }) => ref.object));
    const [jobIds, fileIds] = [
      ids.filter((id) => !files.has(id)),
      ids.filter((id) => files.has(id)),
    ];
    const deleteJob = async (id: string) => {
      try {
        await (net.job(id) ?? (await net.find(id))).delete();
      } catch (error) {
        if (!isNotFound(error)) throw error;
        // It may be a file in a distant group, or somebody else's.
        await net.deleteFile(id).catch((cause: unknown) => {
          throw isNotFound(cause) ? error : cause;
        });
      }
    };
    // Jobs go first, because they may use the files.
    const failures =
      (await deleteAll(jobIds, 'job', deleteJob)) +
      (await deleteAll(fileIds, 'file', (id) => net.deleteFile(id)));
    return failures === 0 ? exitCodes.success : exitCodes.failed;
  });
}
