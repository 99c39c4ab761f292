import { Fragment } from 'react';
import { sdkExamples } from 'virtual:sdk-examples';
import { inviteLink } from '../../lib/identity/private-link.ts';
import { CodeCard } from './code-card.tsx';
import { standaloneShellExample, type InstallSite } from './install-commands.ts';
import { useInstallSite } from './use-install-site.ts';

/** The origin that the examples use. It is replaced by this site's. */
const placeholderOrigin = 'https://lull.example';
const connectCall = /\bconnect\((?:'https:\/\/lull\.example'|(?=\)))/g;

function scriptFor(code: string, { origin, networkKey }: InstallSite): string {
  // With the bare address, a member of a private network would send its job to strangers.
  const inNetwork =
    networkKey === null
      ? code
      : code.replaceAll(
          connectCall,
          `connect('${inviteLink(`${placeholderOrigin}/`, { key: networkKey, name: '' })}'`,
        );
  return inNetwork.replaceAll(placeholderOrigin, origin);
}

export function ExampleList() {
  const site = useInstallSite();
  return (
    <ul className="examples">
      {sdkExamples.map(({ title, language, code }, index) => (
        <Fragment key={index}>
          {code.includes('$LULL_GATEWAY') ? (
            <CodeCard
              title="Starting the HTTP gateway"
              code={standaloneShellExample('npx lull gateway', site)}
            >
              <p className="mute sm">
                Leave it running, and use another terminal for the next example.
              </p>
            </CodeCard>
          ) : null}
          <CodeCard
            title={title}
            code={(language === 'sh' ? standaloneShellExample : scriptFor)(code, site).trimEnd()}
          />
        </Fragment>
      ))}
    </ul>
  );
}
