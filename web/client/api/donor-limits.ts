// A donor's limits as options, with their command-line flags.
import { limitsSchema, type Limits } from '../../protocol/contracts/resources.ts';
import { parseNumber, type Flag, type Option, type OptionsOf } from './option.ts';

const limit = (name: keyof Limits, expected: string, description: string, flag: Flag): Option => ({
  schema: limitsSchema.entries[name],
  expected,
  description,
  flag,
});
const count = (
  name: keyof Limits,
  usage: string,
  description: string,
  expected = 'an integer of at least 0',
) => limit(name, expected, description, { usage, parse: parseNumber });
const ids = (name: keyof Limits, usage: string, description: string) =>
  limit(name, 'ids in hex, separated by commas', description, {
    usage,
    parse: (raw) => raw.split(','),
  });

export const donorLimits: OptionsOf<Limits> = {
  cores: count('cores', '--cores <n>', 'Cores to compute on.', 'an integer of at least 1'),
  coresInUse: count(
    'coresInUse',
    '--cores-in-use <n>',
    'Cores while the machine is in use, with --when-busy yield.',
  ),
  shareOfTime: count(
    'shareOfTime',
    '--share-of-time <percent>',
    'How much of the time a core computes.',
    'an integer from 10 to 100',
  ),
  idleAfterSeconds: count(
    'idleAfterSeconds',
    '--idle-seconds <n>',
    'How long the machine must be idle before work starts.',
    'a number of at least 0',
  ),
  memoryMiB: count(
    'memoryMiB',
    '--memory <MiB>',
    'Memory for all workers together. Default: a quarter of what the browser reports or the cores suggest, and at least 512.',
  ),
  storageMiB: count(
    'storageMiB',
    '--storage <MiB>',
    "Disk space for other people's data. Default: 1024.",
  ),
  uploadMiBPerDay: count('uploadMiBPerDay', '--upload <MiB>', 'Data sent per day.'),
  downloadMiBPerDay: count('downloadMiBPerDay', '--download <MiB>', 'Data received per day.'),
  onBattery: limit('onBattery', 'a boolean', 'Also compute on battery.', { usage: '--on-battery' }),
  onMetered: limit('onMetered', 'a boolean', 'Also use a metered connection.', {
    usage: '--on-metered',
  }),
  keepAwake: limit(
    'keepAwake',
    'always or working',
    'working disconnects from other peers while there is no work. Default: always.',
    { usage: '--keep-awake <when>' },
  ),
  whenBusy: limit(
    'whenBusy',
    'yield or ignore',
    'yield stops work while other programs need the processor. Default: ignore.',
    {
      usage: '--when-busy <policy>',
    },
  ),
  schedule: limit(
    'schedule',
    'JSON such as [{"days":[1,2,3,4,5],"from":1200,"until":420}]',
    'When to compute, such as [{"days":[1,2,3,4,5],"from":1200,"until":420}]. Day 0 is Sunday; times are minutes after midnight.',
    { usage: '--schedule <json>', parse: JSON.parse },
  ),
  jobs: limit('jobs', 'all or followed', 'Whose jobs to run: all, or followed.', {
    usage: '--jobs <whose>',
  }),
  follow: ids('follow', '--follow <identities>', 'The identities to follow, separated by commas.'),
  never: ids(
    'never',
    '--never <ids>',
    'Submitters, jobs and groups never to compute for, separated by commas.',
  ),
};
