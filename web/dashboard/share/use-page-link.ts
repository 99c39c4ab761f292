import { markedLink } from '../../lib/identity/private-link.ts';
import { useDeps } from '../shell/deps.ts';

/** The link to a page of the current network. In a private one, it opens only for members. */
export const usePageLink = (path: string): string =>
  markedLink(location.origin + path, useDeps().profile.network?.key);
