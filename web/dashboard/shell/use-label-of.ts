import { nameOf } from '../../lib/identity/generated-names.ts';
import { hasNamesake } from '../formatting/namesakes.ts';
import { useSnapshot } from './deps.ts';

/**
 * Returns a function that gives `PeerName` as plain text, for drawings: a chosen name in quotation
 * marks, or the generated one.
 */
export function useLabelOf(): (identity: string) => string {
  const names = useSnapshot((snapshot) => snapshot.ownNames);
  return (identity) => {
    if (!(identity in names)) return nameOf(identity);
    return `“${names[identity]}”${hasNamesake(names, identity) ? ` ${nameOf(identity)}` : ''}`;
  };
}
