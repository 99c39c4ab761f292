import { sdkExamples } from 'virtual:sdk-examples';
import { inviteLink } from '../../kernel/lib/identity/private-link.ts';
import { useDeps } from '../shell/deps.ts';
import { CodeCard } from './code-card.tsx';

/** The origin that the examples use. It is replaced by this site's. */
const placeholderOrigin = 'https://lull.example';
const connectCall = /\bconnect\((?:'https:\/\/lull\.example'|(?=\)))/g;

export function ExampleList() {
  const { network } = useDeps().profile;
  // With the bare address, a member of a private network would send its job to strangers.
  const inNetwork = (code: string) =>
    network === null
      ? code
      : code.replaceAll(
          connectCall,
          `connect('${inviteLink(`${placeholderOrigin}/`, { key: network.key, name: '' })}'`,
        );
  return (
    <ul className="examples">
      {sdkExamples.map(({ title, code }, index) => (
        <CodeCard
          key={index}
          title={title}
          code={inNetwork(code).replaceAll(placeholderOrigin, location.origin).trimEnd()}
        />
      ))}
    </ul>
  );
}
