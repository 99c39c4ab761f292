// Implements `lull operator <command>`, which works on the files in OPERATOR_DIRECTORY.
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { nameOf } from '../../web/lib/identity/generated-names.ts';
import {
  noteCharsMax,
  withApproval,
  withMinimumVersion,
  withoutApproval,
  type CodePolicy,
} from '../../web/protocol/operator/code-policy.ts';
import {
  deniedByLink,
  deniedKinds,
  reportReasons,
  reportsByJob,
  type DeniedKind,
  type DenyEntry,
  type DenyList,
} from '../../web/protocol/operator/deny-list.ts';
import {
  codePolicyKind,
  denyListKind,
  type ListKind,
  type Versioned,
} from '../../web/protocol/operator/signed-lists.ts';
import { makePrivateFolder, writeFileAtomically } from '../owned-files.ts';
import {
  signList,
  verifyList,
  verifyReport,
  publicKeyFile,
  readOperatorPublicKey,
  reportsFile,
  secretKeyFile,
  parseKeySeed,
  signingKey,
  readFileIfExists,
} from './operator-files.ts';

export const operatorUsage = `lull operator <command>, with OPERATOR_DIRECTORY set:

  key                               Create the key that signs the lists
  reports                           Show donors' reports, most reported first
  list                              Show the deny list
  deny job|code|identity <id> <why> Add an entry to the deny list; the reason is public
  deny content <id> <why>           Purge a file, or all that an identity has stored or computed
  allow <id>                        Remove an entry from the deny list
  policy                            Show approved code and minimum app versions
  approve <hash> [note]             Let anyone run this JavaScript without a credential
  unapprove <hash>                  Withdraw an approval
  min-version <app> <version>       Reject calls to an app below this version; 1 clears the minimum

The site's /operator page does the same with operator.key, and also manages apps and credentials.`;

export interface OperatorCommandContext {
  readonly directory: string | undefined;
  readonly print: (line: string) => void;
  /** ms since 1970. */
  readonly now: () => number;
}

/** @throws Error with a message for the user */
export async function runOperatorCommand(
  args: readonly string[],
  { directory, print, now }: OperatorCommandContext,
): Promise<void> {
  const [command = '', ...rest] = args;
  if (
    ![
      'key',
      'reports',
      'list',
      'deny',
      'allow',
      'policy',
      'approve',
      'unapprove',
      'min-version',
    ].includes(command)
  )
    throw new Error(operatorUsage);
  if (directory === undefined || directory === '')
    throw new Error(
      `OPERATOR_DIRECTORY is not set. Set it to the directory for the key, the lists and the reports.`,
    );
  const changeList = async (entriesOf: (entries: readonly DenyEntry[]) => DenyEntry[]) =>
    showList(
      await updateList(denyListKind, directory, now, ({ entries }) => ({
        entries: entriesOf(entries),
      })),
      print,
    );
  const changePolicy = async (changesOf: (policy: CodePolicy) => Partial<CodePolicy>) =>
    showPolicy(await updateList(codePolicyKind, directory, now, changesOf), print);
  switch (command) {
    case 'key':
      return createKey(directory, print);
    case 'reports':
      return showReports(directory, print);
    case 'list':
      return showList(await readList(denyListKind, directory), print);
    case 'policy':
      return showPolicy(await readList(codePolicyKind, directory), print);
    case 'approve': {
      const [hash, note] = [parseId(rest[0]), rest.slice(1).join(' ').trim()];
      if (note.length > noteCharsMax)
        throw new Error(`The note must be at most ${noteCharsMax} characters.`);
      return changePolicy((policy) => withApproval(policy, hash, note));
    }
    case 'unapprove': {
      const hash = parseId(rest[0]);
      return changePolicy((policy) => {
        if (!policy.approved.some((entry) => entry.hash === hash))
          throw new Error('This hash is not approved.');
        return withoutApproval(policy, hash);
      });
    }
    case 'min-version': {
      const [app, version = ''] = [parseId(rest[0]), rest[1]];
      if (!/^[1-9]\d{0,8}$/.test(version))
        throw new Error(`min-version needs an app version from 1 to 999999999, not "${version}".`);
      return changePolicy((policy) => withMinimumVersion(policy, app, Number(version)));
    }
    case 'deny': {
      const entry = parseDenyEntry(rest);
      return changeList((entries) => [...entries.filter(({ id }) => id !== entry.id), entry]);
    }
    default: {
      const id = parseId(rest[0]);
      return changeList((entries) => {
        const left = entries.filter((entry) => entry.id !== id);
        if (left.length === entries.length) throw new Error('This ID is not on the deny list.');
        return left;
      });
    }
  }
}

async function createKey(directory: string, print: OperatorCommandContext['print']): Promise<void> {
  makePrivateFolder(directory);
  if ((await readFileIfExists(join(directory, secretKeyFile))) !== undefined)
    throw new Error(
      `A key already exists in ${directory}. Tabs trust only their site's key, so a new one would invalidate the existing lists.`,
    );
  const seed = randomBytes(32).toString('hex');
  const key = signingKey(seed);
  await writeFileAtomically(join(directory, secretKeyFile), `${seed}\n`, 0o600);
  await writeFileAtomically(join(directory, publicKeyFile), `${key.identity}\n`);
  print(`The public key is ${key.identity}.`);
  print(
    `Keep ${secretKeyFile} secret: anyone who has it can deny jobs on every tab of this site. Now start the server with OPERATOR_DIRECTORY set.`,
  );
}

async function readList<List extends Versioned>(
  kind: ListKind<List>,
  directory: string,
): Promise<List> {
  const text = await readFileIfExists(join(directory, kind.file));
  if (text === undefined) return kind.empty;
  const opened = verifyList(kind, text, await readOperatorPublicKey(directory));
  if ('error' in opened) throw new Error(opened.error);
  return opened.list;
}

async function updateList<List extends Versioned>(
  kind: ListKind<List>,
  directory: string,
  now: OperatorCommandContext['now'],
  changesOf: (list: List) => Partial<List>,
): Promise<List> {
  const seed = await readFileIfExists(join(directory, secretKeyFile));
  if (seed === undefined)
    throw new Error(`Cannot sign the list: there is no ${secretKeyFile} in ${directory}.`);
  const key = signingKey(parseKeySeed(seed));
  if (key.identity !== (await readOperatorPublicKey(directory)))
    throw new Error(`${secretKeyFile} and ${publicKeyFile} belong to different keys.`);
  const before = await readList(kind, directory);
  const list = { ...before, ...changesOf(before), version: before.version + 1, signedAt: now() };
  await writeFileAtomically(join(directory, kind.file), signList(kind, list, key));
  return list;
}

function parseDenyEntry([what, id, ...reason]: readonly string[]): DenyEntry {
  if (!deniedKinds.includes(what as DeniedKind))
    throw new Error(`Specify what to deny: job, code, identity or content.\n\n${operatorUsage}`);
  const words = reason.join(' ').trim();
  if (words === '') throw new Error('A reason is required. It is shown to everyone affected.');
  if (words.length > 200) throw new Error('The reason must be at most 200 characters.');
  const target = deniedByLink(id ?? '') ?? { what: what as DeniedKind, id: parseId(id) };
  return { ...target, reason: words };
}

/** The id in a text, which may also be the address of a job's page. */
function parseId(text = ''): string {
  const id = /(?<![0-9a-f])[0-9a-f]{64}(?![0-9a-f])/.exec(text)?.[0];
  if (id === undefined) throw new Error('An ID must be 64 hex digits.');
  return id;
}

function showList(
  { version, signedAt, entries }: DenyList,
  print: OperatorCommandContext['print'],
): void {
  if (version === 0) return print('The deny list is empty.');
  print(
    `Version ${version}, signed ${new Date(signedAt).toISOString()}: ${entries.length === 0 ? 'nothing is denied.' : `${entries.length} denied.`}`,
  );
  for (const { what, id, reason } of entries)
    print(`${what.padEnd(8)} ${id}  ${stripControlChars(reason)}`);
}

function showPolicy(
  { approved, minimumVersions }: CodePolicy,
  print: OperatorCommandContext['print'],
): void {
  if (approved.length + minimumVersions.length === 0)
    print('No code is approved, and no app has a minimum version.');
  for (const { hash, note } of approved)
    print(`approved    ${hash}  ${stripControlChars(note)}`.trim());
  for (const { app, version } of minimumVersions) print(`min-version ${app}  ${version}`);
}

async function showReports(
  directory: string,
  print: OperatorCommandContext['print'],
): Promise<void> {
  const text = (await readFileIfExists(join(directory, reportsFile))) ?? '';
  const reports = text.split('\n').flatMap((line) => verifyReport(line) ?? []);
  if (reports.length === 0) return print('No reports.');
  const denied = new Set((await readList(denyListKind, directory)).entries.map(({ id }) => id));
  for (const of of reportsByJob(reports)) {
    const { job, name, submitter, codeHash } = of[0]!;
    const mark =
      denied.has(job) || denied.has(codeHash) || denied.has(submitter) ? ' (denied)' : '';
    print(`"${stripControlChars(name)}", reported by ${of.length}${mark}`);
    print(`  job       ${job}`);
    print(`  code      ${codeHash}`);
    print(`  identity  ${submitter} (${nameOf(submitter)})`);
    for (const { reporter, reason, words, at } of of)
      print(
        `  ${new Date(at).toISOString()} ${nameOf(reporter)}: ${reportReasons[reason]}${words === '' ? '' : ` – ${stripControlChars(words)}`}`,
      );
  }
}

/** Removes control characters, because strangers wrote this text and a terminal obeys them. */
const stripControlChars = (text: string) => text.replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+/gu, ' ');
