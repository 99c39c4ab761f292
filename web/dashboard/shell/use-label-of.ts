import { nameOf } from '../../kernel/lib/identity/generated-names.ts';
import { useSnapshot } from './deps.ts';

/**
 * Returns a function that gives `PeerName` as plain text, for drawings: a chosen name in quotation
 * marks, or the generated one.
 */
export function useLabelOf(): (identity: string) => string {
  const names = useSnapshot((snapshot) => snapshot.ownNames);
  return (identity) => (identity in names ? `“${names[identity]}”` : nameOf(identity));
}
