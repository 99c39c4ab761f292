// Defines `lull backup` and `lull new-link`, which work on a store's folder.
import { UsageError, type CommandDefinition } from './definition.ts';
import { storeSettingsOf } from './store.ts';

export interface BackupCommand {
  readonly kind: 'backup';
  readonly directory: string | undefined;
  readonly target: string;
}

export interface NewLinkCommand {
  readonly kind: 'new-link';
  readonly directory: string | undefined;
}

const folderFlags = {
  Store: {
    '--directory <folder>':
      'The folder of the site or store. Default: the only one under lull/stores in the data folder.',
  },
};

export const backup: CommandDefinition<BackupCommand> = {
  name: 'backup',
  usage: '<new folder>',
  summary: 'Back up a store, even while it runs',
  details:
    'The backup has the jobs, files, results and keys. To restore it, use a copy as the --directory of lull start or lull store.',
  examples: ['lull backup monday', 'lull backup /backups/monday --directory /var/lib/lull'],
  flags: folderFlags,
  parse({ words: [target, more], flags }) {
    if (!target || more !== undefined)
      throw new UsageError('lull backup takes one argument: a new folder for the backup.');
    return { kind: 'backup', target, directory: storeSettingsOf(flags).directory };
  },
};

export const newLink: CommandDefinition<NewLinkCommand> = {
  name: 'new-link',
  usage: '',
  summary: 'Replace the invite link of lull share or lull start',
  details:
    'Stop the site first. It prints the new link at its next start, and keeps its jobs and files. Holders of the old link are told that it has been replaced.',
  examples: ['lull new-link', 'lull new-link --directory /var/lib/lull'],
  flags: folderFlags,
  parse({ words: [word], flags }) {
    if (word !== undefined)
      throw new UsageError(`Unexpected argument "${word}": lull new-link takes only options.`);
    return { kind: 'new-link', directory: storeSettingsOf(flags).directory };
  },
};
