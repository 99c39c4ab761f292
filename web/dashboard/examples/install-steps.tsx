import { useState } from 'react';
import { CodeCard } from './code-card.tsx';
import { installCommands, posixShell, powerShell, tarball, wheel } from './install-commands.ts';
import { useInstallSite } from './use-install-site.ts';

const shells = [posixShell, powerShell];

const Download = ({ file }: { file: string }) => (
  <a href={`/${file}`} download>
    {file}
  </a>
);

/** How to install Lull from this site, and a first job for each client. */
export function InstallSteps() {
  const site = useInstallSite();
  const { networkKey, fingerprint } = site;
  const [shell, setShell] = useState(
    navigator.userAgent.includes('Windows') ? powerShell : posixShell,
  );
  const commands = installCommands(site, shell);
  return (
    <ul className="examples">
      <CodeCard title="First job in Python" code={commands.python}>
        <p className="mute sm">
          Needs only Python 3.10 or later, or 3.9 with Node. It also installs the <code>lull</code>{' '}
          command. Copy the commands from here again to update. With <code>local</code>, the first
          jobs also use your own cores, so they finish even if nobody is donating.
        </p>
        {fingerprint === null ? null : (
          <p className="sm">
            npm and pip do not trust this site’s certificate, so first save{' '}
            <Download file={wheel} /> or, for npm, <Download file={tarball} /> in your folder. If
            Safari unpacks the second to <code>.tar</code>, use that name below.
          </p>
        )}
        {networkKey === null ? null : (
          <p className="sm">
            The code on this page has an invite to your private network: anyone who sees it can
            join.
          </p>
        )}
        <select
          aria-label="Operating system"
          value={shell.name}
          onChange={(event) => setShell(shells[event.target.selectedIndex]!)}
        >
          {shells.map(({ name }) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </CodeCard>
      <CodeCard title="Install with npm" code={commands.install}>
        <p className="mute sm">
          For JavaScript, and for hosting a site. You need <a href="https://nodejs.org">Node</a>{' '}
          20.19, or 22.12 or later. Run the following commands in the same folder.
        </p>
      </CodeCard>
      <CodeCard title="First job in a terminal" code={commands.terminal}>
        <p className="mute sm">
          Here and in Node, <code>local</code> needs Chromium, Chrome or Edge.
        </p>
      </CodeCard>
      <CodeCard title="First job in Node" code={commands.node} />
    </ul>
  );
}
