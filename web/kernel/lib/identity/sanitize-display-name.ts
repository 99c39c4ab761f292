// Sanitises the display name that a user has chosen. It proves nothing, so pages show it in
// quotation marks, with the generated name of the key on hover.
import { isTwoWordName } from './generated-names.ts';
import { networkTitleOf } from './invite-link.ts';

export const displayNameCharsMax = 24;
/**
 * More than three combining marks on one letter. Piled up, they would cover the lines above and
 * below.
 */
const excessMarks = /(\p{M}{3})\p{M}+/gu;
const quotationMarks = /["“”„«»‟]/gu;

/**
 * Reduces a name to one short, harmless line. Returns '' if nothing is left, or if the name looks
 * like someone's two-word name.
 */
export function sanitizeDisplayName(text: string): string {
  const plain = networkTitleOf(
    text.normalize('NFC').replaceAll(excessMarks, '$1').replaceAll(quotationMarks, ''),
  );
  const name = Array.from(plain).slice(0, displayNameCharsMax).join('').trim();
  return isTwoWordName(name) ? '' : name;
}
