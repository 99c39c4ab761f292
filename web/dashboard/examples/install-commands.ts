// The commands that lead from an empty folder to a first result.
// e2e/specs/clients/npm-package.spec.ts runs them.
import { buildVersion } from 'virtual:build-version';
import { inviteLink } from '../../lib/identity/private-link.ts';

export const tarball = `lull-${buildVersion}.tgz`;
export const wheel = `lull-${buildVersion}-py3-none-any.whl`;

export interface InstallSite {
  readonly origin: string;
  readonly networkKey: string | null;
  /** Of a self-signed certificate. npm and pip refuse one, so the browser downloads the files. */
  readonly fingerprint: string | null;
}

export interface Shell {
  readonly name: string;
  readonly npm: string;
  readonly npx: string;
  readonly python: string;
  readonly venvPython: string;
  setVariable(name: string, value: string): string;
  writeFile(name: string, ...lines: string[]): string;
}

export const posixShell: Shell = {
  name: 'macOS or Linux',
  npm: 'npm',
  npx: 'npx',
  python: 'python3',
  venvPython: '.venv/bin/python',
  setVariable: (name, value) => `export ${name}='${value}'`,
  writeFile: (name, ...lines) => [`cat > ${name} <<'EOF'`, ...lines, 'EOF'].join('\n'),
};

export const powerShell: Shell = {
  name: 'Windows PowerShell',
  // The default execution policy blocks npm.ps1.
  npm: 'npm.cmd',
  npx: 'npx.cmd',
  python: 'py',
  venvPython: String.raw`.venv\Scripts\python`,
  setVariable: (name, value) => `$env:${name} = '${value}'`,
  // `>` would write UTF-16.
  writeFile: (name, ...lines) => [`Set-Content ${name} @'`, ...lines, "'@"].join('\n'),
};

const siteVariables = ({ origin, networkKey, fingerprint }: InstallSite, shell: Shell) => [
  shell.setVariable(
    'LULL_URL',
    networkKey === null ? origin : inviteLink(`${origin}/`, { key: networkKey, name: '' }),
  ),
  ...(fingerprint === null ? [] : [shell.setVariable('LULL_CERTIFICATE', fingerprint)]),
];

/** In the wrong folder, plain npx would offer the registry's package of this name. */
const lullIn = (shell: Shell) => `${shell.npx} --no lull`;
const squareModuleIn = (shell: Shell) =>
  shell.writeFile('square.mjs', 'export default (n) => n ** 2;');

/** A shell example of the manual, with the site and the file that its page there provides. */
export const standaloneShellExample = (code: string, site: InstallSite): string =>
  [
    ...siteVariables(site, posixShell),
    ...(code.includes('square.mjs') ? [squareModuleIn(posixShell)] : []),
    code.replaceAll('npx lull', lullIn(posixShell)),
  ].join('\n');

export function installCommands(
  site: InstallSite,
  shell: Shell,
): Record<'install' | 'terminal' | 'node' | 'python', string> {
  const { origin, fingerprint } = site;
  const isTrusted = fingerprint === null;
  const chooseSite = siteVariables(site, shell);
  return {
    // A dependency on the URL itself would fail the lock file's integrity check once the site is
    // upgraded, and npm 12 would need --allow-remote for every reinstall.
    install: [
      ...(isTrusted ? [`${shell.npm} pack --quiet --allow-remote=all ${origin}/${tarball}`] : []),
      // The native dependencies come prebuilt, and npm 12 would warn of their scripts.
      `${shell.npm} install --ignore-scripts ./${tarball}`,
    ].join('\n'),
    terminal: [
      ...chooseSite,
      squareModuleIn(shell),
      `${lullIn(shell)} map square.mjs --range 1..4 --local`,
    ].join('\n'),
    node: [
      ...chooseSite,
      shell.writeFile(
        'squares.mjs',
        "import { connect } from 'lull';",
        'const net = await connect(process.env.LULL_URL, { local: true });',
        'console.log(await net.map((n) => n ** 2, [1, 2, 3]).values());',
        'await net.close();',
      ),
      'node squares.mjs',
    ].join('\n'),
    python: [
      // A system's own Python may refuse to install packages (PEP 668).
      `${shell.python} -m venv .venv`,
      // pip chooses the wheel for its platform. PyPI has a stranger's `lull`, but refuses versions
      // with a plus sign.
      `${shell.venvPython} -m pip install ${isTrusted ? `--find-links ${origin}/wheels/ "lull[deno]==${buildVersion}"` : `"./${wheel}[deno]"`}`,
      ...chooseSite,
      shell.writeFile(
        'squares.py',
        'import lull',
        'print(lull.map(lambda n: n**2, [1, 2, 3], local=True))',
      ),
      `${shell.venvPython} squares.py`,
    ].join('\n'),
  };
}
